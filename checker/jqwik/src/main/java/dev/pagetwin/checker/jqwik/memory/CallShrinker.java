package dev.pagetwin.checker.jqwik.memory;

import dev.pagetwin.checker.jqwik.memory.MemoryCall.Pointer;
import dev.pagetwin.checker.jqwik.memory.MemoryCall.Role;
import dev.pagetwin.checker.jqwik.memory.SideBySide.Mismatch;
import dev.pagetwin.spec.id.Prot;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Drops and simplifies the calls of a failure, for as long as a new instance has the same problem with them. */
final class CallShrinker {
    private final MemoryContract contract;
    private Mismatch best;

    /** Each further hang would cost the time limit, and leave a thread behind. */
    private boolean hasHung;

    private CallShrinker(MemoryContract contract, Mismatch failure) {
        this.contract = contract;
        best = failure;
        hasHung = failure.problem.equals(TimedRun.HANG);
    }

    /** Returns the same object if the failure is a hang, or does not happen again. */
    static Mismatch shrink(MemoryContract contract, Mismatch failure) {
        CallShrinker shrinker = new CallShrinker(contract, failure);
        if (shrinker.stillFails(failure.calls)) {
            shrinker.shrinkFully();
            shrinker.replacePressureByPageOut();
        }
        return shrinker.best;
    }

    private void shrinkFully() {
        Mismatch before;
        do {
            before = best;
            dropCalls();
            bypassCalls();
            simplifyArguments();
        } while (best != before);
    }

    /** One pageOut can replace the many accesses that push a page out of RAM. */
    private void replacePressureByPageOut() {
        Mismatch withPressure = best;
        List<MemoryCall> calls = new ArrayList<>();
        for (MemoryCall call : best.calls) {
            calls.add(call);
            if (call.arguments().size() > 1 && call.arguments().get(1) instanceof Pointer pointer) {
                calls.add(MemoryCall.of("pageOut", call.number(0), pointer.page(), 1));
            }
        }
        if (stillFails(calls)) {
            shrinkFully();
        }
        if (best.calls.size() >= withPressure.calls.size()) {
            best = withPressure;
        }
    }

    private void dropCalls() {
        for (int count = Integer.highestOneBit(best.calls.size()); count > 0; count /= 2) {
            for (int end = best.calls.size(); end > 0; end = Math.min(end - count, best.calls.size())) {
                List<MemoryCall> calls = new ArrayList<>(best.calls);
                calls.subList(Math.max(0, end - count), end).clear();
                stillFails(calls);
            }
        }
    }

    /** Drops a call that later ones depend on, and makes up for it in the others. */
    private void bypassCalls() {
        for (int index = 0; index < best.calls.size(); index++) {
            MemoryCall dropped = best.calls.get(index);
            List<MemoryCall> calls = new ArrayList<>(best.calls);
            calls.remove(index);
            List<MemoryCall> earlier = calls.subList(0, index);
            List<MemoryCall> later = calls.subList(index, calls.size());
            switch (dropped.name()) {
                case "fork" ->
                    later.replaceAll(
                            call -> map(call, Role.PID, pid -> pid == dropped.number(1) ? dropped.number(0) : pid));
                case "mremap" -> {
                    int distance = dropped.number(3) - dropped.number(1);
                    earlier.replaceAll(call -> map(call, Role.PAGE, page -> page + distance));
                    earlier.replaceAll(call -> call.name().equals("mmap")
                            ? call.with(2, Math.max(call.number(2), dropped.number(4)))
                            : call);
                }
                case "mprotect" ->
                    earlier.replaceAll(call -> call.name().equals("mmap")
                            ? call.with(3, dropped.arguments().get(3)).with(4, isTagged(call) || isTagged(dropped))
                            : call);
                default -> {
                    continue;
                }
            }
            stillFails(calls);
        }
    }

    private void simplifyArguments() {
        for (int distance = 1 << 30; distance > 0; distance /= 2) {
            int down = distance;
            if (best.calls.stream().flatMapToInt(CallShrinker::pagesOf).min().orElse(0) >= down) {
                stillFails(best.calls.stream()
                        .map(call -> map(call, Role.PAGE, page -> page - down))
                        .toList());
            }
        }
        for (int index = 0; index < best.calls.size(); index++) {
            for (MemoryCall simpler : simpler(best.calls.get(index))) {
                List<MemoryCall> calls = new ArrayList<>(best.calls);
                calls.set(index, simpler);
                if (stillFails(calls)) {
                    break;
                }
            }
        }
    }

    private static List<MemoryCall> simpler(MemoryCall call) {
        List<MemoryCall> simpler = new ArrayList<>();
        for (int i = 0; i < call.arguments().size(); i++) {
            boolean isLength = call.role(i) == Role.LENGTH;
            switch (call.arguments().get(i)) {
                // The largest int is an invalid length, whose half may be a valid and vast one.
                case Integer length
                when isLength && length > 1 && length < Integer.MAX_VALUE -> {
                    for (int cut = Integer.highestOneBit(length - 1); cut > 0; cut /= 2) {
                        simpler.add(call.with(i, length - cut));
                        simpler.add(call.with(i, length - cut).with(i - 1, call.number(i - 1) + cut));
                    }
                }
                case Prot prot when prot != Prot.RW -> simpler.add(call.with(i, Prot.RW));
                case Boolean tagged when tagged -> simpler.add(call.with(i, false));
                case Byte value when value != 1 -> simpler.add(call.with(i, (byte) 1));
                default -> {}
            }
        }
        return simpler;
    }

    private static boolean isTagged(MemoryCall mmapOrMprotect) {
        return mmapOrMprotect.arguments().get(4).equals(true);
    }

    private static IntStream pagesOf(MemoryCall call) {
        IntStream.Builder pages = IntStream.builder();
        for (int i = 0; i < call.arguments().size(); i++) {
            if (call.arguments().get(i) instanceof Pointer pointer) {
                pages.add(pointer.page());
            } else if (call.role(i) == Role.PAGE) {
                pages.add(call.number(i));
            }
        }
        return pages.build();
    }

    /** Changes each pid, or each page, also that of a pointer. */
    private static MemoryCall map(MemoryCall call, Role role, IntUnaryOperator change) {
        MemoryCall changed = call;
        for (int i = 0; i < call.arguments().size(); i++) {
            if (call.role(i) == role) {
                changed = changed.with(i, change.applyAsInt(call.number(i)));
            } else if (role == Role.PAGE && call.arguments().get(i) instanceof Pointer pointer) {
                // A negative page would set the pointer's tag, which an implementation may lack.
                changed = changed.with(i, pointer.at(Math.max(0, change.applyAsInt(pointer.page()))));
            }
        }
        return changed;
    }

    private boolean stillFails(List<MemoryCall> calls) {
        Mismatch failure = replay(state -> state.run(calls));
        if (failure == null && best.problem.equals(SideBySide.LEAK_PROBLEM)) {
            // A leak shows only when nothing is mapped, and the last munmaps may no longer fit.
            List<MemoryCall> start = calls.reversed().stream()
                    .dropWhile(call -> call.name().equals("munmap"))
                    .toList()
                    .reversed();
            Mismatch refitted = replay(state -> {
                state.run(start);
                state.unmapAll();
            });
            if (refitted != null && refitted.calls.size() < best.calls.size()) {
                failure = refitted;
            }
        }
        if (failure != null) {
            best = failure;
        }
        return failure != null;
    }

    private @Nullable Mismatch replay(Consumer<SideBySide> work) {
        if (hasHung) {
            return null;
        }
        TimedRun run = new TimedRun(contract.timeLimit());
        try {
            run.await(() -> work.accept(run.adopt(new SideBySide(contract.boot()))));
            return null;
        } catch (Mismatch failure) {
            hasHung = failure.problem.equals(TimedRun.HANG);
            return failure.problem.equals(best.problem) ? failure : null;
        }
    }
}
