package dev.pagetwin.checker.memory;

import dev.pagetwin.checker.memory.KindSearch.Kernel;
import dev.pagetwin.checker.memory.KindSearch.Purpose;
import dev.pagetwin.checker.memory.MemoryCall.Access;
import dev.pagetwin.checker.memory.MemoryCall.Fork;
import dev.pagetwin.checker.memory.MemoryCall.Ldg;
import dev.pagetwin.checker.memory.MemoryCall.Mmap;
import dev.pagetwin.checker.memory.MemoryCall.Munmap;
import dev.pagetwin.checker.memory.MemoryCall.OnRange;
import dev.pagetwin.checker.memory.MemoryCall.PageOut;
import dev.pagetwin.checker.memory.MemoryCall.Pointer;
import dev.pagetwin.checker.memory.MemoryCall.Range;
import dev.pagetwin.checker.memory.MemoryCall.Stg;
import dev.pagetwin.checker.memory.MemoryCall.Store;
import dev.pagetwin.checker.memory.MemoryCall.Unit;
import dev.pagetwin.checker.memory.MemoryCall.Write;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.Memory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiPredicate;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Shrinks a kernel's failure to the calls that name its kind.
 *
 * @param isOfAnotherKind whether a failure of changed calls is a known bug that the original one does not have
 */
record KindShrinker(Kernel kernel, MemoryTraits traits, BiPredicate<Diagnosis, Diagnosis> isOfAnotherKind) {
    /** A real kernel's frames and slots differ from run to run. */
    private static final int REPEATS = 3;

    /** More calls are left by a failure that does not always repeat, and a look after each would take minutes. */
    private static final int FEW_CALLS = 32;

    /** Shrinking makes so many calls, and so many times the failure's. Only one that seldom repeats needs more. */
    private static final long SHRINK_CALLS = 20_000;

    private static final long SHRINK_CHAINS = 30;

    /** Enough mappings for the frames that a short run has freed. */
    private static final int POISONED_MAPPINGS = 4;

    /** A byte or a tag. Shrunk calls store 1. */
    private static final int POISON = 13;

    FailureKind kindOf(Diagnosis found) {
        if (found.symptom().equals(Diagnosis.HANG) && repeat(found) == null) {
            // The machine was busy. Shrinking would chase its next delay.
            return new FailureKind(found, traits, /* repeats= */ false);
        }
        Diagnosis failure = asAWrongTag(found);
        Diagnosis quick = simplest(failure, failure.isSilence() ? Purpose.SHRINK_A_SILENCE : Purpose.SHRINK);
        Diagnosis shrunk = quick.failure().calls().equals(failure.failure().calls()) ? null : repeat(quick);
        if (shrunk == null && repeat(failure) instanceof Diagnosis again) {
            // The shorter calls have needed what earlier ones left behind, or a shortcut has hidden the bug.
            shrunk = simplest(again, Purpose.REPEAT);
        }
        if (shrunk == null && repeat(afterWarmUp(quick), quick) instanceof Diagnosis again) {
            shrunk = simplest(again, Purpose.REPEAT);
        }
        return new FailureKind(
                shrunk == null ? failure : withAStoredTag(shrunk), traits, /* repeats= */ shrunk != null);
    }

    /** A wrong tag lets an access through only if it happens to be the pointer's, which seldom repeats. */
    private Diagnosis asAWrongTag(Diagnosis failure) {
        List<MemoryCall> calls = new ArrayList<>(failure.failure().calls());
        if (!failure.symptom().equals(Diagnosis.NO_TAG_CHECK) || !(calls.getLast() instanceof Access last)) {
            return failure;
        }
        calls.add(new Ldg(last.pointer()));
        return rerun(calls, failure, Purpose.REPEAT) instanceof Diagnosis look
                        && look.symptom().equals(Diagnosis.WRONG_TAG)
                ? look
                : failure;
    }

    private @Nullable Diagnosis rerun(List<MemoryCall> chain, Diagnosis sought, Purpose purpose) {
        List<MemoryCall> calls = kernel.possible(chain);
        if (mayCopyPages(calls) && sought.wrongUnit() instanceof Unit unit && calls.getLast() instanceof Access last) {
            kernel.answersTo(kernel.possible(poisoning(unit, last.pointer().offset())), purpose);
        }
        return Diagnosis.of(calls, kernel.answersTo(calls, purpose), traits, new MemoryTally());
    }

    private static boolean mayCopyPages(List<MemoryCall> calls) {
        return calls.stream().anyMatch(call -> call instanceof Fork || call instanceof PageOut);
    }

    /**
     * A kernel uses the frames of the last run again. One that forgets to fill a frame would find the right contents in
     * it, and pass.
     */
    private List<MemoryCall> poisoning(Unit unit, int offset) {
        List<MemoryCall> calls = new ArrayList<>();
        for (int i = 0; i < POISONED_MAPPINGS; i++) {
            Range range = poisoned(i);
            calls.add(new Mmap(range, Prot.RW, /* tagged= */ unit == Unit.TAG));
            for (int page = range.page(); page < range.end(); page++) {
                Pointer pointer = new Pointer(0, page, offset);
                calls.add(unit == Unit.TAG ? new Stg(pointer.withTag(POISON)) : new Store(pointer, POISON));
            }
        }
        return calls;
    }

    /** Too short for a large folio, since those have a free list of their own. */
    private Range poisoned(int index) {
        return new Range(0, traits.limits().pages() - (index + 1) * traits.block(), traits.block() - 1);
    }

    private List<MemoryCall> afterWarmUp(Diagnosis failure) {
        return Stream.concat(kernel.warmUp().stream(), failure.failure().calls().stream())
                .toList();
    }

    private @Nullable Diagnosis repeat(Diagnosis failure) {
        return repeat(failure.failure().calls(), failure);
    }

    private @Nullable Diagnosis repeat(List<MemoryCall> calls, Diagnosis failure) {
        for (int i = 0; i < REPEATS; i++) {
            if (rerun(calls, failure, Purpose.REPEAT) instanceof Diagnosis again
                    && again.symptom().equals(failure.symptom())) {
                return again;
            }
        }
        return null;
    }

    /** Where no tag was stored, a wrong one is left from the frame's last use. After a boot, a C file would find 0. */
    private Diagnosis withAStoredTag(Diagnosis shrunk) {
        List<MemoryCall> calls = shrunk.failure().calls();
        boolean storesTags = calls.stream()
                .anyMatch(call -> call instanceof Access access && access.writes() && access.unit() == Unit.TAG);
        if (!shrunk.symptom().equals(Diagnosis.WRONG_TAG) || storesTags) {
            return shrunk;
        }
        for (List<MemoryCall> storing :
                List.of(CallEdits.taggingBefore(shrunk.suspect(), calls, traits), afterTaggedFrames(calls))) {
            if (!storing.equals(calls)
                    && rerun(storing, shrunk, Purpose.REPEAT) instanceof Diagnosis tagged
                    && tagged.symptom().equals(shrunk.symptom())
                    && tagged.trigger().equals(shrunk.trigger())) {
                return tagged;
            }
        }
        return shrunk;
    }

    /** For a page that gets its tags too late to store one before it is copied. */
    private List<MemoryCall> afterTaggedFrames(List<MemoryCall> calls) {
        Range range = poisoned(0);
        int granules = range.pages() * Unit.TAG.inAPage();
        Stream<MemoryCall> tagging = Stream.of(
                new Mmap(range, Prot.RW, /* tagged= */ true),
                new Write(Unit.TAG, new Pointer(0, range.page(), 0), granules, new MemoryCall.Pattern(1, 1)),
                new Munmap(range));
        return mayCopyPages(calls) ? Stream.concat(tagging, calls.stream()).toList() : calls;
    }

    /** One bug has many symptoms. The first that can be seen names it. */
    private Diagnosis simplest(Diagnosis failure, Purpose purpose) {
        Diagnosis shrunk = shrink(failure, purpose);
        List<MemoryCall> calls = shrunk.failure().calls();
        for (int count = 1; count < calls.size() && calls.size() <= FEW_CALLS; count++) {
            boolean isAmongAccesses = calls.get(count - 1) instanceof Access && calls.get(count) instanceof Access;
            if ((count == calls.size() - 1 || !isAmongAccesses)
                    && rerun(CallEdits.lookingAfter(count, calls, traits), shrunk, purpose) instanceof Diagnosis earlier
                    && !earlier.isSilence()
                    && !isOfAnotherKind.test(earlier, shrunk)) {
                return shrink(earlier, purpose);
            }
        }
        return shrunk.trigger().hasAdvice() && !shrunk.isSilence() ? inAChild(shrunk, purpose) : shrunk;
    }

    /** Advice that is ignored also makes pages look alike, but a child shows it plainly. */
    private Diagnosis inAChild(Diagnosis shrunk, Purpose purpose) {
        List<MemoryCall> calls = new ArrayList<>(shrunk.failure().calls());
        if (!(calls.removeLast() instanceof OnRange last)) {
            return shrunk;
        }
        Pointer start = new Pointer(last.caller(), last.range().page(), 0);
        for (int i = 0; i < last.range().pages(); i++) {
            calls.add(new Store(start.plus((long) i * Memory.PAGE), 1));
        }
        calls.add(new Fork(last.caller(), traits.limits().processes() - 1));
        if (rerun(CallEdits.lookingAfter(calls.size(), calls, traits), shrunk, purpose) instanceof Diagnosis look) {
            Diagnosis inChild = shrink(look, purpose);
            return inChild.trigger().hasAdvice() ? inChild : shrunk;
        }
        return shrunk;
    }

    /** Fewer calls could else have more conditions, such as a hole, and no longer explain the longer ones. */
    private Diagnosis shrink(Diagnosis failure, Purpose purpose) {
        Map<List<MemoryCall>, Optional<Diagnosis>> tried = new HashMap<>();
        AtomicReference<Diagnosis> current = new AtomicReference<>(failure);
        AtomicLong budget = new AtomicLong(
                SHRINK_CALLS + SHRINK_CHAINS * failure.failure().calls().size());
        CallShrinker.Replay replay = chain -> {
            if (budget.get() < 0) {
                return null;
            }
            Diagnosis next = tried.computeIfAbsent(kernel.possible(chain.callsFor(traits)), calls -> {
                        budget.addAndGet(-calls.size());
                        return Optional.ofNullable(rerun(calls, failure, purpose));
                    })
                    .orElse(null);
            return next != null && next.symptom().equals(failure.symptom()) && addsNoCondition(next, current.get())
                    ? next.failure()
                    : null;
        };
        MemoryMismatch shrunk = CallShrinker.shrinkItsCalls(failure.failure(), replay, shorter -> {
            if (shorter != current.get().failure()) {
                current.set(Diagnosis.of(shorter, traits));
            }
        });
        return Diagnosis.of(shrunk, traits);
    }

    private static boolean addsNoCondition(Diagnosis next, Diagnosis current) {
        boolean isAtOnce = !(next.failure().calls().getLast() instanceof Access);
        List<Trigger> earlier = (isAtOnce ? List.of(current.suspects().getLast()) : current.suspects())
                .stream()
                        .filter(suspect -> suspect.call().equals(next.trigger().call()))
                        .toList();
        return earlier.isEmpty() || earlier.stream().anyMatch(next.trigger()::covers);
    }
}
