------------------------------- MODULE MteSwap -------------------------------
(* Baseline model: page-table entries, swap entries and the MTE tag store.    *)
(* One tag value stands for all tags of a page.  Used to measure TLC; the     *)
(* same transition system is written in Promela by promela.py, so that        *)
(* the distinct-state counts of TLC and SPIN can be compared one to one.      *)
EXTENDS Naturals, FiniteSets, TLC

CONSTANTS MM,       \* address spaces
          VA,       \* virtual pages of each address space
          Folio,    \* physical pages
          Slot,     \* swap slots
          None,     \* the empty PTE
          T,        \* tags are 0..T-1, 0 is "untagged"
          Bug       \* 0: correct;  1..4: a seeded bug, see below

VARIABLES pte,      \* [MM -> [VA -> {None} \cup Folio \cup Slot]]
          ftag,     \* [Folio -> 0..T-1]   tag held by the hardware page
          fref,     \* [Folio -> Nat]      map count, 0 = free
          store,    \* [Slot -> 0..T-1]    tag store, 0 = no entry
          sref,     \* [Slot -> Nat]       swap map count, 0 = free
          ghost,    \* [MM -> [VA -> 0..T-1]] what this mapper must read
          swon      \* BOOLEAN             swap device is on

vars == <<pte, ftag, fref, store, sref, ghost, swon>>
Tag  == 0 .. T-1

Init == /\ pte   = [m \in MM |-> [v \in VA |-> None]]
        /\ ftag  = [f \in Folio |-> 0]
        /\ fref  = [f \in Folio |-> 0]
        /\ store = [s \in Slot |-> 0]
        /\ sref  = [s \in Slot |-> 0]
        /\ ghost = [m \in MM |-> [v \in VA |-> 0]]
        /\ swon  = TRUE

\* First touch of an empty PTE: a zeroed page, tag 0.
FaultIn(m, v, f) ==
    /\ pte[m][v] = None /\ fref[f] = 0
    /\ pte'   = [pte EXCEPT ![m][v] = f]
    /\ fref'  = [fref EXCEPT ![f] = 1]
    /\ ftag'  = [ftag EXCEPT ![f] = 0]
    /\ ghost' = [ghost EXCEPT ![m][v] = 0]
    /\ UNCHANGED <<store, sref, swon>>

\* STG on an exclusively mapped page.
SetTag(m, v, t) ==
    /\ pte[m][v] \in Folio /\ fref[pte[m][v]] = 1 /\ ghost[m][v] # t
    /\ ftag'  = [ftag EXCEPT ![pte[m][v]] = t]
    /\ ghost' = [ghost EXCEPT ![m][v] = t]
    /\ UNCHANGED <<pte, fref, store, sref, swon>>

\* STG on a page shared after fork: copy on write.
CowSetTag(m, v, g, t) ==
    LET f == pte[m][v] IN
    /\ f \in Folio /\ fref[f] > 1 /\ fref[g] = 0 /\ ghost[m][v] # t
    /\ pte'   = [pte EXCEPT ![m][v] = g]
    /\ fref'  = [fref EXCEPT ![f] = @ - 1, ![g] = 1]
    /\ ftag'  = [ftag EXCEPT ![g] = t]
    /\ ghost' = [ghost EXCEPT ![m][v] = t]
    /\ UNCHANGED <<store, sref, swon>>

\* fork(): copy one PTE, present or swap, into an empty PTE of another mm.
\* Bug 3: the swap map count is not taken.
Fork(m, n, v) ==
    LET p == pte[m][v] IN
    /\ m # n /\ p # None /\ pte[n][v] = None
    /\ pte'   = [pte EXCEPT ![n][v] = p]
    /\ ghost' = [ghost EXCEPT ![n][v] = ghost[m][v]]
    /\ IF p \in Folio
       THEN fref' = [fref EXCEPT ![p] = @ + 1] /\ UNCHANGED sref
       ELSE /\ sref' = IF Bug = 3 THEN sref ELSE [sref EXCEPT ![p] = @ + 1]
            /\ UNCHANGED fref
    /\ UNCHANGED <<ftag, store, swon>>

\* Reclaim: all mappers of f get swap entry s; tags are saved if there are any.
SwapOut(f, s) ==
    /\ swon /\ fref[f] > 0 /\ sref[s] = 0
    /\ pte'   = [m \in MM |-> [v \in VA |-> IF pte[m][v] = f THEN s ELSE pte[m][v]]]
    /\ store' = IF ftag[f] = 0 THEN store ELSE [store EXCEPT ![s] = ftag[f]]
    /\ sref'  = [sref EXCEPT ![s] = fref[f]]
    /\ fref'  = [fref EXCEPT ![f] = 0]
    /\ ftag'  = [ftag EXCEPT ![f] = 0]
    /\ UNCHANGED <<ghost, swon>>

\* Fault on a swap PTE: this mapper gets its own page, tags are restored.
SwapIn(m, v, f) ==
    LET s == pte[m][v] IN
    /\ s \in Slot /\ fref[f] = 0
    /\ pte'   = [pte EXCEPT ![m][v] = f]
    /\ fref'  = [fref EXCEPT ![f] = 1]
    /\ ftag'  = [ftag EXCEPT ![f] = store[s]]
    /\ sref'  = [sref EXCEPT ![s] = @ - 1]
    /\ store' = IF sref[s] = 1 THEN [store EXCEPT ![s] = 0] ELSE store
    /\ UNCHANGED <<ghost, swon>>

\* munmap / MADV_DONTNEED of one PTE.
\* Bug 2: the tag store entry of the last swap reference is left behind.
\* Bug 4: as bug 2, with the leak check off (see NoLeak).
Zap(m, v) ==
    LET p == pte[m][v] IN
    /\ p # None
    /\ pte'   = [pte EXCEPT ![m][v] = None]
    /\ ghost' = [ghost EXCEPT ![m][v] = 0]
    /\ IF p \in Folio
       THEN /\ fref' = [fref EXCEPT ![p] = @ - 1]
            /\ ftag' = IF fref[p] = 1 THEN [ftag EXCEPT ![p] = 0] ELSE ftag
            /\ UNCHANGED <<sref, store>>
       ELSE /\ sref' = [sref EXCEPT ![p] = @ - 1]
            /\ store' = IF sref[p] = 1 /\ Bug \notin {2, 4}
                        THEN [store EXCEPT ![p] = 0] ELSE store
            /\ UNCHANGED <<fref, ftag>>
    /\ UNCHANGED swon

\* swapoff: no new swap-outs, then each slot is unused in turn, then done.
\* Bug 1: unuse_pte() does not restore the tags.
SwapOff == swon /\ swon' = FALSE /\ UNCHANGED <<pte, ftag, fref, store, sref, ghost>>
Unuse(s, f) ==
    /\ ~swon /\ sref[s] > 0 /\ fref[f] = 0
    /\ pte'   = [m \in MM |-> [v \in VA |-> IF pte[m][v] = s THEN f ELSE pte[m][v]]]
    /\ fref'  = [fref EXCEPT ![f] = sref[s]]
    /\ ftag'  = [ftag EXCEPT ![f] = IF Bug = 1 THEN 0 ELSE store[s]]
    /\ sref'  = [sref EXCEPT ![s] = 0]
    /\ store' = [store EXCEPT ![s] = 0]
    /\ UNCHANGED <<ghost, swon>>
SwapOn == /\ ~swon /\ \A s \in Slot : sref[s] = 0
          /\ swon' = TRUE /\ UNCHANGED <<pte, ftag, fref, store, sref, ghost>>

Next == \/ \E m \in MM, v \in VA, f \in Folio : FaultIn(m, v, f)
        \/ \E m \in MM, v \in VA, t \in Tag : SetTag(m, v, t)
        \/ \E m \in MM, v \in VA, g \in Folio, t \in Tag : CowSetTag(m, v, g, t)
        \/ \E m \in MM, n \in MM, v \in VA : Fork(m, n, v)
        \/ \E f \in Folio, s \in Slot : SwapOut(f, s)
        \/ \E m \in MM, v \in VA, f \in Folio : SwapIn(m, v, f)
        \/ \E m \in MM, v \in VA : Zap(m, v)
        \/ \E s \in Slot, f \in Folio : Unuse(s, f)
        \/ SwapOff
        \/ SwapOn

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
\* What a mapper reads, or would read after swap-in, is its logical tag.
TagsKept ==
    \A m \in MM : \A v \in VA :
        LET p == pte[m][v] IN
        /\ p = None => ghost[m][v] = 0
        /\ p \in Folio => ftag[p] = ghost[m][v]
        /\ p \in Slot => store[p] = ghost[m][v]
\* Reference counts agree with the page tables.
RefsAgree ==
    /\ \A f \in Folio : fref[f] = Cardinality({x \in MM \X VA : pte[x[1]][x[2]] = f})
    /\ \A s \in Slot  : sref[s] = Cardinality({x \in MM \X VA : pte[x[1]][x[2]] = s})
\* A free slot has no tag store entry.
NoLeak == Bug = 4 \/ \A s \in Slot : sref[s] = 0 => store[s] = 0

Symm == Permutations(MM) \cup Permutations(VA) \cup
        Permutations(Folio) \cup Permutations(Slot)
SymmFS == Permutations(Folio) \cup Permutations(Slot)
=============================================================================
