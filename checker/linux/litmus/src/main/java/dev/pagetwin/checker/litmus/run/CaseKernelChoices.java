package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.plan.KernelChoices;
import dev.pagetwin.checker.litmus.plan.PlanLimit;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Answers the model's questions about how Linux behaves, during one run of a <em>case</em>: a litmus test (a short
 * program of system calls) with a value for each of its variables. The model asks wherever it has to select the
 * operations of the specification that Linux would run for a call. The answers follow the default behaviour of Linux
 * 6.12 or 7.3.
 */
final class CaseKernelChoices implements KernelChoices {
    /**
     * Picks one of several options for this run, and schedules further runs for the others. It also counts the picks
     * that preempt a thread, but no pick in this class does that.
     */
    private final Decisions decisions;

    /** The test's {@code setup} line, which holds settings such as the swap device. */
    private final Call setup;

    /** The known differences between the model and Linux that this run has met. */
    private final ReachedLimits limits;

    private final ReleaseChoice release;
    private final FolioHistory history = new FolioHistory();
    private final MlockHistory mlocks = new MlockHistory();

    /** The index of the option that {@link #hiddenChoice} has picked for each key, during the current call. */
    private final Map<Object, Integer> pickedOptions = new HashMap<>();

    /** False if Linux may keep VMAs apart that the model treats as a single VMA. */
    private boolean vmasMatchLinux = true;

    private boolean injectsFailure;

    CaseKernelChoices(Decisions decisions, Call setup, ReachedLimits limits) {
        this.decisions = decisions;
        this.setup = setup;
        this.limits = limits;
        this.release = new ReleaseChoice(decisions);
    }

    // ---- the release

    @Override
    public boolean triesEveryPolicy() {
        return false;
    }

    @Override
    public boolean followsLinux73() {
        return release.isLinux73();
    }

    @Override
    public boolean hasOperation(Op op) {
        return release.hasOperation(op);
    }

    /** The run's release, such as {@code 6.12}; empty if both have acted alike so far. */
    String chosenReleaseNumber() {
        return release.chosenNumber();
    }

    // ---- the test's settings

    @Override
    public boolean swapsLargeFolios() {
        return !setup.is(Arg.SWAP, "file");
    }

    @Override
    public ReadaheadMode readahead() {
        if (setup.is(Arg.READAHEAD, "none")) {
            return ReadaheadMode.NONE;
        }
        // The device "file" is a swap file on a rotating disk. From such a disk, Linux always reads ahead by slot.
        boolean isByAddress = setup.is(Arg.READAHEAD, "vma") && !setup.is(Arg.SWAP, "file");
        return isByAddress ? ReadaheadMode.BY_ADDRESS : ReadaheadMode.BY_SLOT;
    }

    /** Sets whether an allocation may be made to fail from now on. */
    void setInjectsFailure(boolean allowed) {
        injectsFailure = allowed;
    }

    @Override
    public boolean injectsFailure() {
        return injectsFailure;
    }

    // ---- what has happened earlier in the run

    /** Takes note of the state after an operation. */
    void afterStep(Machine m) {
        history.afterStep(m);
    }

    MlockHistory mlocks() {
        return mlocks;
    }

    @Override
    public List<Boolean> lockOnFaultValues(Machine m, MmId mm, Va va) {
        return List.of(mlocks.isLockedOnFault(m, mm, va));
    }

    @Override
    public boolean hasAllocatedPages() {
        return history.hasAllocatedPages();
    }

    @Override
    public boolean mayHaveHadThreeProcesses(Machine m, Pfn head) {
        return history.wasMappedByThreeProcesses(head);
    }

    @Override
    public boolean hasMetLimit(PlanLimit limit) {
        return limits.met().contains(limit);
    }

    // ---- choices that Linux makes by state that the model lacks

    /**
     * Picks one option, such as one order for an rmap walk. Within a call, equal keys get the same option. For example,
     * a pageout of two folios that lie in the same VMAs walks those VMAs in the same order both times.
     *
     * <p>If Linux may have more VMAs than the model, equal keys promise nothing. All options are then returned.
     */
    @Override
    public <T> List<T> hiddenChoice(Object key, List<T> options) {
        if (options.size() < 2 || !vmasMatchLinux) {
            return options;
        }
        int option = pickedOptions.computeIfAbsent(key, _ -> decisions.chooseWithoutPreemption(options.size()));
        return List.of(options.get(option));
    }

    /**
     * Forgets the options that were picked for a call that has returned.
     *
     * @param vmasMatchLinux false if Linux may now have more VMAs than the model
     */
    void afterCall(boolean vmasMatchLinux) {
        this.vmasMatchLinux = vmasMatchLinux;
        pickedOptions.clear();
    }
}
