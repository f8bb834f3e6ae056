package dev.pagetwin.checker.linux.cli.serve;

import dev.pagetwin.checker.cli.serve.Moves;
import dev.pagetwin.checker.cli.serve.SelectedPage;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.litmus.plan.CallPlans;
import dev.pagetwin.checker.litmus.plan.KernelChoices;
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
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A system call that the user can make on the live page, the interactive view of the model in the browser.
 *
 * <p>The page normally advances the model by <em>steps</em>, which are atomic operations of the kernel. A whole call,
 * written as in a litmus test ({@code mmap mte=yes}), runs all the steps of one system call with nothing in
 * between. The kernel's free choices go the usual way: the call does what it asks for, and no allocation fails. A call
 * that cannot be made in the current state is refused with a {@link BadInput} that says why.
 */
record WholeCall(Call call) implements Moves.Move {
    /** Decides where Linux has a choice: every operation is available, and the policy is that of the newest release. */
    private static final KernelChoices USUAL_CHOICES = new UsualChoices(op -> true, /* isLinux73= */ true);

    /**
     * Matches an argument's value that is written as the live page writes it in a step. That is an address such as
     * {@code v2}, a file offset such as {@code o1}, or one of the hex digits a to f for a tag or a data value. A call
     * needs these values as decimal numbers.
     */
    private static final Pattern VALUE_IN_STEP_NOTATION = Pattern.compile("(?<==)([vo]\\d+|[a-f])\\b");

    /** Whether a line begins with the name of a call. */
    static boolean isCall(String line) {
        String name = firstWord(line);
        return Stream.of(CallType.values()).anyMatch(type -> type.text().equals(name));
    }

    /**
     * Parses a line that the user has typed. Missing processes and addresses are taken from {@code near}, which
     * describes the memory page that the user has selected.
     */
    static WholeCall parse(String line, SelectedPage near) {
        List<String> arguments =
                CallType.named(firstWord(line)).args().stream().map(Arg::text).toList();
        // Add each of these four arguments that the call takes and the user has left out.
        String complete = near.appendDefaultArguments(line, arguments, "mm", "va", "child", "to");
        try {
            return new WholeCall(
                    Call.parse(VALUE_IN_STEP_NOTATION.matcher(complete).replaceAll(value -> inDecimal(value.group()))));
        } catch (IllegalArgumentException e) {
            throw new BadInput(firstWord(line) + ": " + e.getMessage());
        }
    }

    private static String firstWord(String line) {
        return line.split(" ", 2)[0];
    }

    /**
     * Converts a match of {@link #VALUE_IN_STEP_NOTATION}: {@code b} becomes {@code 11}, and {@code v2} becomes
     * {@code 2}.
     */
    private static String inDecimal(String value) {
        return value.length() == 1 ? String.valueOf(Integer.parseInt(value, 16)) : value.substring(1);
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
        // A dry run, which only collects the steps.
        CallInProgress trial = begin(start);
        requireEffect(trial.finishFrom(start), trial, start);
        return trial.steps();
    }

    @Override
    public void runOn(LiveRun run) {
        Machine start = run.machine();
        CallInProgress running = begin(start);
        PlanMove lastMove = running.finishIn(run);
        if (!run.isOver()) {
            requireEffect(lastMove, running, start);
        }
    }

    private CallInProgress begin(Machine start) {
        checkArguments(start);
        return CallInProgress.forBounds(start.bounds(), call, USUAL_CHOICES);
    }

    /**
     * Refuses a call that could not finish, that needs something the model lacks, or that took no step.
     *
     * @param lastMove the call's last move, or null if it did not finish
     */
    private void requireEffect(@Nullable PlanMove lastMove, CallInProgress ended, Machine start) {
        if (lastMove == null) {
            List<String> otherWorkInProgress = Finishing.unfinished(start);
            // For example: "mmap is not possible: one of its steps is not, or the machine has no room".
            throw refusal(
                    otherWorkInProgress.isEmpty()
                            ? "one of its steps is not, or the machine has no room"
                            : "it waits; in progress: " + String.join(", ", otherWorkInProgress));
        }
        Optional<String> lacking = firstRemark(lastMove, Remark.Kind.LACKS);
        if (lacking.isPresent()) {
            throw refusal("the model lacks " + lacking.get());
        }
        if (ended.steps().isEmpty()) {
            throw refusal(firstRemark(lastMove, Remark.Kind.RESULT)
                    .or(() -> firstRemark(lastMove, Remark.Kind.SIGNAL))
                    .map(end -> "it only gives " + end)
                    .orElse("it has nothing to do"));
        }
    }

    /** The first value of this kind that a move reports, such as the call's result or the signal that ends it. */
    private static Optional<String> firstRemark(PlanMove move, Remark.Kind kind) {
        return move.remarks().stream()
                .filter(remark -> remark.kind() == kind)
                .map(Remark::value)
                .findFirst();
    }

    /**
     * Refuses a call whose arguments do not fit the machine. A litmus test gets a machine that is sized for its calls,
     * but on the page the machine exists first.
     */
    private void checkArguments(Machine machine) {
        Bounds bounds = machine.bounds();
        // Indexes and values count from 0, so using number n needs a machine with n + 1 of them.
        requireAtMost(1 + Math.max(call.mm(), call.get(Arg.CHILD)), bounds.mms(), "address space");
        if (call.type().takes(Arg.VA)) {
            requireAtMost(Math.max(call.range().end(), call.destination().end()), bounds.vas(), "virtual page");
        }
        boolean actsOnFile = call.type().takes(Arg.OFF) && !call.type().takes(Arg.VA);
        if (call.is(Arg.MAP, "shared") || actsOnFile) {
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
