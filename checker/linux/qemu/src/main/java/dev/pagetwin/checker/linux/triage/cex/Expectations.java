package dev.pagetwin.checker.linux.triage.cex;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.litmus.syscall.SyscallOracle;
import dev.pagetwin.checker.litmus.syscall.Violation;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Predicts what each access of a program may observe, as checks for a {@link CReproducer}. The program is translated
 * from a counterexample of the model, so no run on a kernel has recorded any values.
 *
 * <p>Such a program has no race, userfaultfd or injected failure, so its VMAs alone decide which accesses fault. Where
 * a page has several possible contents, each granule (the 16 bytes that share a tag) is checked alone. That may miss a
 * page that wrongly mixes two contents, but never raises a false alarm.
 */
final class Expectations {
    private static final List<Long> NO_FAULT = List.of((long) Observation.Fault.NONE.ordinal());

    /** Consecutive pages or granules with the same value. */
    private record Run<T>(ReproducerCheck.Span span, T value) {}

    private Expectations() {}

    static List<ReproducerCheck> of(Program program) {
        List<ReproducerCheck> checks = new ArrayList<>();
        SyscallOracle oracle = SyscallOracle.initial(program.setup());
        for (int callNumber = 1; callNumber <= program.calls().size(); callNumber++) {
            Call call = program.calls().get(callNumber - 1);
            Memory memory = oracle.memory();
            int accessedPages = call.type().isMemoryAccess() ? call.len() : 0;
            List<Observation.Fault> faults = IntStream.range(0, accessedPages)
                    .mapToObj(page -> predictFault(memory, call, page))
                    .toList();
            checks.addAll(faultChecks(callNumber, call, faults));
            if (call.type().readsMapped(Content.Field.DATA)) {
                checks.addAll(readChecks(memory, callNumber, call, Content.Field.DATA));
            }
            if (call.type().readsMapped(Content.Field.TAG)) {
                checks.addAll(readChecks(memory, callNumber, call, Content.Field.TAG));
            }
            // The oracle tracks the possible contents of each page, and narrows them down to the values that a read has
            // seen. No values were seen here, so reads are not passed to the oracle.
            if (!isRead(call)) {
                oracle = advance(oracle, call, faults);
            }
        }
        return checks;
    }

    /** Returns the checks that each page of a call faults, or does not, as predicted. */
    private static List<ReproducerCheck> faultChecks(int callNumber, Call call, List<Observation.Fault> faults) {
        List<ReproducerCheck> checks = new ArrayList<>();
        // The check is "the fault is NONE" or "the fault is not NONE". The kind of fault is left open.
        for (Run<Observation.Fault> pages : splitIntoRuns(0, faults.size(), faults::get)) {
            ReproducerCheck.Rule rule = pages.value() == Observation.Fault.NONE
                    ? ReproducerCheck.Rule.ONE_OF
                    : ReproducerCheck.Rule.NONE_OF;
            ReproducerCheck.Span granule = ReproducerCheck.Span.of(call.get(Arg.GRANULE));
            checks.add(new ReproducerCheck(
                    callNumber, ReproducerCheck.ObservedField.FAULT, pages.span, granule, rule, NO_FAULT));
        }
        return checks;
    }

    private static boolean isRead(Call call) {
        return call.type().readsMapped(Content.Field.DATA) || call.type().readsMapped(Content.Field.TAG);
    }

    /** Predicts whether an access faults on one of its pages. A ptrace write needs only a readable VMA. */
    private static Observation.Fault predictFault(Memory memory, Call call, int page) {
        Vma.Flag access = isRead(call) || call.type() == CallType.PTRACE_POKE ? Vma.Flag.READ : Vma.Flag.WRITE;
        boolean isAllowed = !call.type().takes(Arg.VA)
                || memory.vma(call.mm(), call.va() + page).permits(access);
        return isAllowed ? Observation.Fault.NONE : Observation.Fault.SIGSEGV;
    }

    /** Advances the oracle by a call that succeeds, with the predicted faults. */
    private static SyscallOracle advance(SyscallOracle oracle, Call call, List<Observation.Fault> faults) {
        List<Observation.Access> pages = faults.stream()
                .map(fault -> new Observation.Access(fault, Content.ZERO))
                .toList();
        try {
            return oracle.after(new Step(call), List.of(new Observation(/* result= */ 0, pages)));
        } catch (Violation e) {
            throw new IllegalArgumentException("cannot predict " + call, e);
        }
    }

    /** Returns the checks of the data or tags that a call reads. */
    private static List<ReproducerCheck> readChecks(Memory memory, int callNumber, Call call, Content.Field field) {
        ReproducerCheck.ObservedField seen =
                field == Content.Field.TAG ? ReproducerCheck.ObservedField.TAG : ReproducerCheck.ObservedField.DATA;
        int granuleCount = call.type().takes(Arg.GRANULE) ? 1 : Content.GRANULES;
        IntFunction<Set<Content>> visible = page -> visibleContents(memory, call, page, field);
        List<ReproducerCheck> checks = new ArrayList<>();
        for (Run<Set<Content>> pages : splitIntoRuns(0, call.len(), visible)) {
            IntFunction<List<Long>> allowed = granule -> pages.value().stream()
                    .map(content -> (long) content.get(field, granule))
                    .distinct()
                    .sorted()
                    .toList();
            for (Run<List<Long>> granules : splitIntoRuns(call.get(Arg.GRANULE), granuleCount, allowed)) {
                checks.add(new ReproducerCheck(
                        callNumber, seen, pages.span, granules.span, ReproducerCheck.Rule.ONE_OF, granules.value()));
            }
        }
        return checks;
    }

    /** The contents that a read may find in one of its pages. Tags read as 0 in a VMA without MTE. */
    private static Set<Content> visibleContents(Memory memory, Call call, int page, Content.Field field) {
        int va = call.va() + page;
        if (field == Content.Field.TAG && !memory.vma(call.mm(), va).has(Vma.Flag.MTE)) {
            return Set.of(Content.ZERO);
        }
        return memory.possibleContents(call.mm(), va);
    }

    /** Splits a range of indices into the longest runs with equal values. */
    private static <T extends Object> List<Run<T>> splitIntoRuns(int from, int count, IntFunction<T> valueAt) {
        List<Run<T>> runs = new ArrayList<>();
        int next = from;
        while (next < from + count) {
            int first = next++;
            T value = valueAt.apply(first);
            while (next < from + count && value.equals(valueAt.apply(next))) {
                next++;
            }
            runs.add(new Run<>(new ReproducerCheck.Span(first, next - 1), value));
        }
        return runs;
    }
}
