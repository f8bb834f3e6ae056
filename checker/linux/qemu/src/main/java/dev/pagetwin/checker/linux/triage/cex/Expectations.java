package dev.pagetwin.checker.linux.triage.cex;

import dev.pagetwin.checker.linux.triage.cex.ReproducerCheck.ObservedField;
import dev.pagetwin.checker.linux.triage.cex.ReproducerCheck.Rule;
import dev.pagetwin.checker.linux.triage.cex.ReproducerCheck.Span;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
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
 * Predicts the checks of a {@link CReproducer} for a program from the model, which has no recorded values. It has no
 * race, userfaultfd or injected failure, so its VMAs alone decide which accesses fault. Each granule is checked on its
 * own, which may miss a page that mixes two contents, but raises no false alarm.
 */
final class Expectations {
    /** A check stores a fault as its ordinal. */
    private static final List<Long> SUCCESS = List.of((long) Observation.Fault.NONE.ordinal());

    private record Group<T>(Span span, T value) {}

    private final Call call;

    /** Counted from 1. */
    private final int callNumber;

    /** The state just before the call. */
    private final Memory memory;

    private Expectations(Call call, int callNumber, Memory memory) {
        this.call = call;
        this.callNumber = callNumber;
        this.memory = memory;
    }

    static List<ReproducerCheck> of(Program program) {
        List<ReproducerCheck> checks = new ArrayList<>();
        SyscallOracle oracle = SyscallOracle.initial(program.setup());
        for (int callNumber = 1; callNumber <= program.calls().size(); callNumber++) {
            Call call = program.calls().get(callNumber - 1);
            Expectations expected = new Expectations(call, callNumber, oracle.memory());
            List<Fault> faults = expected.faultOfEachPage();
            checks.addAll(expected.faultChecks(faults));
            checks.addAll(expected.contentChecks(Content.Field.DATA));
            checks.addAll(expected.contentChecks(Content.Field.TAG));
            // The oracle would take a read's values as the page's true content, and there are none here.
            if (!isRead(call)) {
                oracle = advance(oracle, call, faults);
            }
        }
        return checks;
    }

    private static boolean isRead(Call call) {
        return call.type().readsMapped(Content.Field.DATA) || call.type().readsMapped(Content.Field.TAG);
    }

    private static SyscallOracle advance(SyscallOracle oracle, Call call, List<Fault> faults) {
        List<Observation.Access> pages = faults.stream()
                .map(fault -> new Observation.Access(fault, Content.ZERO))
                .toList();
        try {
            return oracle.after(new Step(call), List.of(new Observation(/* result= */ 0, pages)));
        } catch (Violation e) {
            throw new IllegalArgumentException("cannot predict " + call, e);
        }
    }

    private List<Fault> faultOfEachPage() {
        int accessedPages = call.type().isMemoryAccess() ? call.len() : 0;
        return IntStream.range(0, accessedPages).mapToObj(this::predictFault).toList();
    }

    private Fault predictFault(int page) {
        if (!call.type().takes(Arg.VA)) {
            // An access without an address, such as a read of a file, cannot fault.
            return Fault.NONE;
        }
        // A ptrace write needs only a readable VMA.
        Vma.Flag needed = isRead(call) || call.type() == CallType.PTRACE_POKE ? Vma.Flag.READ : Vma.Flag.WRITE;
        return memory.vma(call.mm(), call.va() + page).permits(needed) ? Fault.NONE : Fault.SIGSEGV;
    }

    private List<ReproducerCheck> faultChecks(List<Fault> faults) {
        List<ReproducerCheck> checks = new ArrayList<>();
        // An access to a single granule names it. For an access to whole pages, this is granule 0.
        Span granule = Span.of(call.get(Arg.GRANULE));
        for (Group<Fault> pages : groupEqualNeighbours(/* from= */ 0, faults.size(), faults::get)) {
            boolean mustSucceed = pages.value() == Fault.NONE;
            Rule rule = mustSucceed ? Rule.ONE_OF : Rule.NONE_OF;
            checks.add(new ReproducerCheck(callNumber, ObservedField.FAULT, pages.span(), granule, rule, SUCCESS));
        }
        return checks;
    }

    /**
     * Returns the checks of the data or of the tags, such as "in pages 0 to 3, granules 1 to 255 have tag 0 or 5".
     * There are none if the call does not read that field.
     */
    private List<ReproducerCheck> contentChecks(Content.Field field) {
        if (!call.type().readsMapped(field)) {
            return List.of();
        }
        ObservedField observed = field == Content.Field.TAG ? ObservedField.TAG : ObservedField.DATA;
        List<ReproducerCheck> checks = new ArrayList<>();
        for (Group<Set<Content>> pages : pagesByPossibleContents(field)) {
            for (Group<List<Long>> granules : granulesByAllowedValues(pages.value(), field)) {
                List<Long> allowed = granules.value();
                checks.add(
                        new ReproducerCheck(callNumber, observed, pages.span(), granules.span(), Rule.ONE_OF, allowed));
            }
        }
        return checks;
    }

    private List<Group<Set<Content>>> pagesByPossibleContents(Content.Field field) {
        return groupEqualNeighbours(/* from= */ 0, call.len(), page -> possibleContents(page, field));
    }

    /** Tags read as 0 in a VMA without MTE. */
    private Set<Content> possibleContents(int page, Content.Field field) {
        int va = call.va() + page;
        if (field == Content.Field.TAG && !memory.vma(call.mm(), va).has(Vma.Flag.MTE)) {
            return Set.of(Content.ZERO);
        }
        return memory.possibleContents(call.mm(), va);
    }

    private List<Group<List<Long>>> granulesByAllowedValues(Set<Content> contents, Content.Field field) {
        // A call reads either the one granule that it names, or whole pages.
        int granuleCount = call.type().takes(Arg.GRANULE) ? 1 : Content.GRANULES;
        int firstGranule = call.get(Arg.GRANULE);
        return groupEqualNeighbours(firstGranule, granuleCount, granule -> allowedValues(contents, field, granule));
    }

    private static List<Long> allowedValues(Set<Content> contents, Content.Field field, int granule) {
        return contents.stream()
                .map(content -> (long) content.get(field, granule))
                .distinct()
                .sorted()
                .toList();
    }

    private static <T extends Object> List<Group<T>> groupEqualNeighbours(int from, int count, IntFunction<T> valueAt) {
        List<Group<T>> groups = new ArrayList<>();
        int next = from;
        while (next < from + count) {
            int first = next++;
            T value = valueAt.apply(first);
            while (next < from + count && value.equals(valueAt.apply(next))) {
                next++;
            }
            groups.add(new Group<>(new Span(first, next - 1), value));
        }
        return groups;
    }
}
