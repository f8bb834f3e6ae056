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
 * A system call that the user can make in pagetwin's browser view of the model, by typing a line such as
 * {@code mmap mte=yes}.
 *
 * <p>The browser view normally advances the model by <em>steps</em>, which are atomic operations of the kernel. This
 * class runs all the steps of one system call, with nothing in between. Where Linux could behave in several ways, the
 * call takes the usual way: it does what was asked, and no allocation fails. A call that cannot be made in the current
 * state is refused with a {@link BadInput} that says why.
 */
record WholeCall(Call call) implements Moves.Move {
    /** Makes the model behave like Linux 7.3, except that it may take every kind of step. */
    private static final KernelChoices USUAL_CHOICES =
            new UsualChoices(/* kernelHasOperation= */ _ -> true, /* isLinux73= */ true);

    /**
     * Matches a value after an equals sign, if it is written in the notation of steps: an address such as {@code v2}, a
     * file offset such as {@code o1}, or one of the hex digits a to f for a tag or a data value. {@link Call#parse}
     * needs these values as decimal numbers.
     */
    private static final Pattern VALUE_IN_STEP_NOTATION = Pattern.compile("(?<==)([vo]\\d+|[a-f])\\b");

    /** Whether a line begins with the name of a call. A result or a comment makes it a line of a step file. */
    static boolean isCall(String line) {
        String name = firstWord(line);
        return !line.contains(" = ")
                && !line.contains("#")
                && Stream.of(CallType.values()).anyMatch(type -> type.text().equals(name));
    }

    /**
     * Parses a line that the user has typed. If the line omits a process or an address, the default comes from the
     * memory page that the user has selected.
     */
    static WholeCall parse(String line, SelectedPage selected) {
        List<String> acceptedArguments =
                CallType.named(firstWord(line)).args().stream().map(Arg::text).toList();
        // Add each of these four arguments that the call takes and the user has left out.
        String complete = selected.appendDefaultArguments(line, acceptedArguments, "mm", "va", "child", "to");
        try {
            String decimalLine = VALUE_IN_STEP_NOTATION.matcher(complete).replaceAll(value -> inDecimal(value.group()));
            return new WholeCall(Call.parse(decimalLine));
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
        boolean isHexDigit = value.length() == 1;
        return isHexDigit ? String.valueOf(Integer.parseInt(value, 16)) : value.substring(1);
    }

    @Override
    public String name() {
        return call.type().text();
    }

    @Override
    public String line() {
        return call.toString();
    }

    /** Returns the steps that the call would take from the state {@code start}. */
    @Override
    public List<Op> steps(Machine start) {
        CallInProgress dryRun = begin(start);
        PlanMove lastMove = dryRun.finishOnSpecification(start);
        requireEffect(lastMove, dryRun, start);
        return dryRun.operationsSoFar();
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
     * @param lastMove says how the call ended, or is null if the call could not finish
     */
    private void requireEffect(@Nullable PlanMove lastMove, CallInProgress progress, Machine start) {
        if (lastMove == null) {
            List<String> otherWorkInProgress = Finishing.unfinished(start);
            if (!otherWorkInProgress.isEmpty()) {
                throw refusal("it waits; in progress: " + String.join(", ", otherWorkInProgress));
            }
            // In full: "mmap is not possible: one of its steps is not [possible], or the machine has no room".
            throw refusal("one of its steps is not, or the machine has no room");
        }
        Optional<String> lacking = firstRemark(lastMove, Remark.Kind.LACKS);
        if (lacking.isPresent()) {
            throw refusal("the model lacks " + lacking.get());
        }
        if (progress.operationsSoFar().isEmpty()) {
            Optional<String> resultOrSignal =
                    firstRemark(lastMove, Remark.Kind.RESULT).or(() -> firstRemark(lastMove, Remark.Kind.SIGNAL));
            throw refusal(resultOrSignal.map(text -> "it only gives " + text).orElse("it has nothing to do"));
        }
    }

    /**
     * Returns the text of the first remark of one kind. A remark is a fact that the call reports, such as its result or
     * the signal that ended it.
     */
    private static Optional<String> firstRemark(PlanMove lastMove, Remark.Kind kind) {
        return lastMove.remarks().stream()
                .filter(remark -> remark.kind() == kind)
                .map(Remark::value)
                .findFirst();
    }

    /**
     * Refuses a call whose arguments do not fit the modelled machine. The machine has fixed numbers of processes, pages
     * and so on, which were chosen before the user typed the call.
     */
    private void checkArguments(Machine machine) {
        Bounds bounds = machine.bounds();
        // Numbering starts at 0. For example, a call that uses process 2 needs a machine with 3 processes.
        requireMachineHas(1 + Math.max(call.mm(), call.get(Arg.CHILD)), bounds.mms(), "address space");
        if (call.type().takes(Arg.VA)) {
            requireMachineHas(Math.max(call.range().end(), call.destination().end()), bounds.vas(), "virtual page");
        }
        if (call.usesFile()) {
            requireMachineHas(call.get(Arg.OFF) + call.len(), bounds.offsets(), "shmem page");
        }
        // A granule is the part of a page that one tag covers.
        requireMachineHas(call.get(Arg.GRANULE) + call.get(Arg.GRANULES), bounds.granules(), "granule");
        requireMachineHas(1 + call.get(Arg.TAG), bounds.tags(), "tag value");
        requireMachineHas(1 + CallPlans.dataValue(call.get(Arg.DATA)), bounds.data(), "data value");
        if (!machine.alive(MmId.of(call.mm()))) {
            throw refusal(Rejection.NO_SUCH_MM.description());
        }
        if (call.type() == CallType.FORK && machine.alive(MmId.of(call.get(Arg.CHILD)))) {
            throw refusal(
                    "the child exists already, in a machine with " + Phrases.count(bounds.mms(), "address space"));
        }
        boolean asksForRaceOrFailure =
                Stream.of(Arg.RACE, Arg.DELAY, Arg.FAIL_NTH).anyMatch(call::has);
        if (asksForRaceOrFailure) {
            throw refusal("a race or a failure needs single steps");
        }
    }

    private void requireMachineHas(int needed, int available, String noun) {
        if (needed > available) {
            throw refusal("the machine has " + Phrases.count(available, noun));
        }
    }

    private BadInput refusal(String reason) {
        return new BadInput(call + " is not possible: " + reason);
    }
}
