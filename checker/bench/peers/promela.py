#!/usr/bin/env python3
"""promela.py M V F S T: prints MteSwap.tla in Promela, for so many address spaces, pages, folios, slots and tags.

Each action with its arguments is one d_step, so SPIN stores exactly the states that TLC does.
A PTE is 0 if empty, 1 + f for folio f, and 1 + F + s for slot s.
"""
import sys

if len(sys.argv) != 6 or not all(word.isdecimal() for word in sys.argv[1:]):
    print(f'promela.py: found {sys.argv[1:]}, expected five numbers', file=sys.stderr)
    sys.exit(2)
M, V, F, S, T = map(int, sys.argv[1:])
PTES = range(M * V)


def present(i):
    return f'(pte[{i}] >= 1 && pte[{i}] <= {F})'


def swapped(i):
    return f'(pte[{i}] > {F})'


def action(guard, *effects):
    print(f"  :: d_step {{ {guard} -> {'; '.join(effects)} }}")


def actions_on_pte(i):
    folio, slot = f'pte[{i}]-1', f'pte[{i}]-{F + 1}'
    put_slot = [f'sref[{slot}]--', f'store[{slot}] = (sref[{slot}] == 0 -> 0 : store[{slot}])']
    clear = [f'pte[{i}] = 0', f'ghost[{i}] = 0']
    for f in range(F):  # FaultIn
        action(f'pte[{i}] == 0 && fref[{f}] == 0', f'pte[{i}] = {f + 1}', f'fref[{f}] = 1')
    for t in range(T):  # SetTag, CowSetTag
        action(f'{present(i)} && fref[{folio}] == 1 && ghost[{i}] != {t}', f'ftag[{folio}] = {t}', f'ghost[{i}] = {t}')
        for f in range(F):
            action(f'{present(i)} && fref[{folio}] > 1 && fref[{f}] == 0 && ghost[{i}] != {t}', f'fref[{folio}]--',
                   f'pte[{i}] = {f + 1}', f'fref[{f}] = 1', f'ftag[{f}] = {t}', f'ghost[{i}] = {t}')
    for child in PTES[i % V::V]:  # Fork
        if child != i:
            copy = [f'pte[{child}] = pte[{i}]', f'ghost[{child}] = ghost[{i}]']
            action(f'{present(i)} && pte[{child}] == 0', *copy, f'fref[{folio}]++')
            action(f'{swapped(i)} && pte[{child}] == 0', *copy, f'sref[{slot}]++')
    for f in range(F):  # SwapIn
        action(f'{swapped(i)} && fref[{f}] == 0',
               f'fref[{f}] = 1', f'ftag[{f}] = store[{slot}]', *put_slot, f'pte[{i}] = {f + 1}')
    # Zap
    action(present(i), f'fref[{folio}]--', f'ftag[{folio}] = (fref[{folio}] == 0 -> 0 : ftag[{folio}])', *clear)
    action(swapped(i), *put_slot, *clear)


def remap(old, new):
    return [f'pte[{i}] = (pte[{i}] == {old} -> {new} : pte[{i}])' for i in PTES]


def actions_on_swap():
    for f in range(F):  # SwapOut, Unuse
        for s in range(S):
            action(f'swon && fref[{f}] > 0 && sref[{s}] == 0', *remap(f + 1, F + 1 + s),
                   f'store[{s}] = (ftag[{f}] == 0 -> store[{s}] : ftag[{f}])',
                   f'sref[{s}] = fref[{f}]', f'fref[{f}] = 0', f'ftag[{f}] = 0')
            action(f'!swon && sref[{s}] > 0 && fref[{f}] == 0', *remap(F + 1 + s, f + 1),
                   f'fref[{f}] = sref[{s}]', f'ftag[{f}] = store[{s}]', f'sref[{s}] = 0', f'store[{s}] = 0')
    action('swon', 'swon = 0')
    action('!swon && ' + ' && '.join(f'sref[{s}] == 0' for s in range(S)), 'swon = 1')


def invariants():
    def count(value):
        return ' + '.join(f'(pte[{i}] == {value})' for i in PTES)
    for i in PTES:  # TagsKept
        yield f'(pte[{i}] != 0 || ghost[{i}] == 0)'
        yield f'(!{present(i)} || ftag[pte[{i}]-1] == ghost[{i}])'
        yield f'(!{swapped(i)} || store[pte[{i}]-{F + 1}] == ghost[{i}])'
    for f in range(F):  # RefsAgree
        yield f'(fref[{f}] == {count(f + 1)})'
    for s in range(S):  # RefsAgree, NoLeak
        yield f'(sref[{s}] == {count(F + 1 + s)})'
        yield f'(sref[{s}] != 0 || store[{s}] == 0)'


print(f'byte pte[{M * V}], ftag[{F}], fref[{F}], store[{S}], sref[{S}], ghost[{M * V}];')
print('bool swon = 1;\nactive proctype all() {\n  do')
for pte in PTES:
    actions_on_pte(pte)
actions_on_swap()
action(f"!({' && '.join(invariants())})", 'assert(false)')
print('  od\n}')
