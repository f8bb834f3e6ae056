package dev.pagetwin.checker.linux.cli.serve;

import dev.pagetwin.checker.cli.serve.Moves;
import dev.pagetwin.checker.cli.serve.Surroundings;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.litmus.AnyCalls;
import dev.pagetwin.checker.litmus.plan.CallPlans;
import dev.pagetwin.checker.litmus.plan.Choosing;
import dev.pagetwin.checker.litmus.plan.PlanMove;
import dev.pagetwin.checker.litmus.plan.Remark;
import dev.pagetwin.checker.litmus.plan.UsualChoices;
import dev.pagetwin.checker.litmus.run.CallInProgress;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.state.MmId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** A call of a litmus test, made from start to end with nothing in between. It does what it asks for. */
record WholeCall(Call call) implements Moves.Move {
    private static final Choosing USUAL = new UsualChoices(op -> true, /* isRecent= */ true);

    /** An address, offset, tag or datum as the page shows it, where a litmus test has a decimal number. */
    private static final Pattern VALUE_OF_STEP = Pattern.compile("(?<==)([vo]\\d+|[a-f])\\b");

    /** Calls that the model takes for granted, or that only repeat another call here. */
    private static final Set<CallType> NOT_OFFERED = EnumSet.of(
            CallType.OBSERVE,
            CallType.SLEEP,
            CallType.THP,
            CallType.VMLCK,
            CallType.NOHUGEPAGE,
            CallType.MEM_READ,
            CallType.MEM_WRITE,
            CallType.VM_READ,
            CallType.VM_WRITE,
            CallType.FILE_SPLICE,
            CallType.PROCESS_MADVISE,
            CallType.DONTNEED_LOCKED);

    /** Whether a line begins with the name of a call. */
    static boolean isCall(String line) {
        String name = line.split(" ", 2)[0];
        return Stream.of(CallType.values()).anyMatch(type -> type.text().equals(name));
    }

    static WholeCall parse(String line, Surroundings near) {
        List<String> arguments = CallType.named(line.split(" ", 2)[0]).args().stream()
                .map(Arg::text)
                .toList();
        String complete = near.complete(line, arguments, "mm", "va", "child", "to");
        try {
            return new WholeCall(
                    Call.parse(VALUE_OF_STEP.matcher(complete).replaceAll(value -> inDecimal(value.group()))));
        } catch (IllegalArgumentException e) {
            throw new BadInput(line.split(" ", 2)[0] + ": " + e.getMessage());
        }
    }

    private static String inDecimal(String value) {
        return value.length() == 1 ? String.valueOf(Integer.parseInt(value, 16)) : value.substring(1);
    }

    /** The usual forms of a call by one process: on the chosen page, and on its whole folio. */
    static List<WholeCall> forms(CallType type, MmId mm, Surroundings near) {
        if (NOT_OFFERED.contains(type) || CallPlans.lacking(Call.of(type)) != null) {
            return List.of();
        }

        List<Call> usual = new ArrayList<>(AnyCalls.formsOf(type));
        // The page shows the first form. Tags are its subject, and a test's 'any' leaves the file to the test.
        usual.sort(
                Comparator.comparing(form -> type == CallType.MMAP ? !form.has(Arg.MTE) : form.equals(Call.of(type))));
        if (type == CallType.MMAP) {
            usual.add(usual.get(0).with(Arg.MAP, "shared"));
        }
        List<Call> forms = usual.stream()
                .map(form -> form.with(Arg.MM, mm.index())
                        .with(Arg.VA, near.va().index())
                        .with(Arg.CHILD, near.child().index())
                        .with(Arg.TO, near.hole().index())
                        .with(Arg.TAG, 1)
                        .with(Arg.DATA, 1))
                .filter(form -> CallPlans.lacking(form) == null)
                .toList();
        Stream<Call> onFolio = forms.stream()
                .filter(form -> type.takes(Arg.LEN))
                .map(form -> form.with(Arg.VA, near.folioStart().index()).with(Arg.LEN, near.folioPages()));
        return Stream.concat(forms.stream(), onFolio)
                .distinct()
                .map(WholeCall::new)
                .toList();
    }

    @Override
    public String name() {
        return call.type().text();
    }

    @Override
    public String line() {
        return call.toString();
    }

    @Override
    public List<Op> steps(Machine start) {
        CallInProgress trial = begin(start);
        requireEffect(trial.finishFrom(start), trial, start);
        return trial.steps();
    }

    @Override
    public void makeIn(LiveRun run) {
        Machine start = run.machine();
        CallInProgress running = begin(start);
        PlanMove last = running.finishIn(run);
        if (!run.isOver()) {
            requireEffect(last, running, start);
        }
    }

    private CallInProgress begin(Machine start) {
        checkArguments(start);
        return CallInProgress.on(start.bounds(), call, USUAL);
    }

    private void requireEffect(@Nullable PlanMove last, CallInProgress ended, Machine start) {
        if (last == null) {
            List<String> unfinished = Finishing.unfinished(start);
            throw refusal(
                    unfinished.isEmpty()
                            ? "one of its steps is not, or the machine has no room"
                            : "it waits; in progress: " + String.join(", ", unfinished));
        }
        Optional<String> lacking = remark(last, Remark.Kind.LACKS);
        if (lacking.isPresent()) {
            throw refusal("the model lacks " + lacking.get());
        }
        if (ended.steps().isEmpty()) {
            throw refusal(remark(last, Remark.Kind.RESULT)
                    .or(() -> remark(last, Remark.Kind.SIGNAL))
                    .map(end -> "it only gives " + end)
                    .orElse("it has nothing to do"));
        }
    }

    private static Optional<String> remark(PlanMove move, Remark.Kind kind) {
        return move.remarks().stream()
                .filter(remark -> remark.kind() == kind)
                .map(Remark::value)
                .findFirst();
    }

    /** A litmus test gets a machine that fits its calls. Here the machine came first. */
    private void checkArguments(Machine machine) {
        Bounds bounds = machine.bounds();
        requireAtMost(1 + Math.max(call.mm(), call.get(Arg.CHILD)), bounds.mms(), "address space");
        if (call.type().takes(Arg.VA)) {
            requireAtMost(Math.max(call.range().end(), call.destination().end()), bounds.vas(), "virtual page");
        }
        if (call.is(Arg.MAP, "shared")
                || call.type().takes(Arg.OFF) && !call.type().takes(Arg.VA)) {
            requireAtMost(call.get(Arg.OFF) + call.len(), bounds.offsets(), "shmem page");
        }
        requireAtMost(call.get(Arg.GRANULE) + call.get(Arg.GRANULES), bounds.granules(), "granule");
        requireAtMost(1 + call.get(Arg.TAG), bounds.tags(), "tag value");
        requireAtMost(1 + CallPlans.dataValue(call.get(Arg.DATA)), bounds.data(), "data value");
        if (!machine.alive(MmId.of(call.mm()))) {
            throw refusal(Rejection.NO_SUCH_MM.description());
        }
        if (call.type() == CallType.FORK && machine.alive(MmId.of(call.get(Arg.CHILD)))) {
            throw refusal(
                    "the child exists already, in a machine with " + Phrases.count(bounds.mms(), "address space"));
        }
        if (Stream.of(Arg.RACE, Arg.DELAY, Arg.FAIL_NTH).anyMatch(call::has)) {
            throw refusal("a race or a failure needs single steps");
        }
    }

    private void requireAtMost(int needed, int present, String noun) {
        if (needed > present) {
            throw refusal("the machine has " + Phrases.count(present, noun));
        }
    }

    private BadInput refusal(String reason) {
        return new BadInput(call + " is not possible: " + reason);
    }
}
