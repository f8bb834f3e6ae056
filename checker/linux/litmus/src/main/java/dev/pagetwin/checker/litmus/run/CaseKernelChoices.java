package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.plan.KernelChoices;
import dev.pagetwin.checker.litmus.plan.PlanLimit;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.LinuxRelease;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Answers the model's questions about how Linux behaves, during one run of a litmus test (a short program of system
 * calls). The questions come from the <em>plan</em> of each call, which selects the operations of the specification
 * that Linux would run. The answers follow the default behaviour of Linux 6.12 or 7.3.
 *
 * <p>The release is chosen lazily, at the first point where the two differ. That choice goes through {@link Decisions},
 * which schedules another run for the other release. In most tests the two releases never differ, and no second run is
 * needed.
 *
 * <p>Some questions are about the past, such as whether a page has ever been allocated. The model's state does not keep
 * that, so this class does.
 */
final class CaseKernelChoices implements KernelChoices {
    static final List<LinuxRelease> RELEASES = List.of(LinuxRelease.LINUX_6_12, LinuxRelease.LINUX_7_3);

    private final Decisions decisions;

    /** The test's first line, which holds settings such as the swap device. */
    private final Call setup;

    /** The known differences between the model and Linux that this run has met. */
    private final ReachedLimits limits;

    /** Null until the two releases first differ. */
    private @Nullable LinuxRelease chosenRelease;

    private boolean injectsFailure;
    private boolean hasAllocatedPages;

    /** The large folios that three processes have mapped at once. */
    private final Set<Pfn> foliosMappedByThree = new HashSet<>();

    /**
     * For each hidden choice of the current call, the index of the option that was taken. A <em>hidden choice</em> is a
     * decision that Linux makes by state that the model lacks, such as the order of an rmap walk. The key stands for
     * that state, so choices with equal keys take the same option.
     */
    private final Map<Object, Integer> hiddenChoices = new HashMap<>();

    /** False if Linux may keep VMAs apart that the model treats as a single VMA. */
    private boolean vmasMatchLinux = true;

    CaseKernelChoices(Decisions decisions, Call setup, ReachedLimits limits) {
        this.decisions = decisions;
        this.setup = setup;
        this.limits = limits;
    }

    /** A release as a user names it, such as {@code 6.12}. */
    static String versionNumber(LinuxRelease release) {
        return release.text().substring("linux-".length());
    }

    /** The {@link #versionNumber} of the run's release; empty if both have acted alike so far. */
    String chosenReleaseNumber() {
        return chosenRelease == null ? "" : versionNumber(chosenRelease);
    }

    /** Sets whether an allocation may be made to fail from now on. */
    void allowFailure(boolean allowed) {
        injectsFailure = allowed;
    }

    /**
     * Forgets the hidden choices of a call that has returned.
     *
     * @param vmasMatchLinux false if Linux may have more VMAs than the model. Two hidden choices with the same
     *     key may then come out differently, so {@link #hiddenChoice} keeps all options open
     */
    void afterCall(boolean vmasMatchLinux) {
        this.vmasMatchLinux = vmasMatchLinux;
        hiddenChoices.clear();
    }

    @Override
    public <T> List<T> hiddenChoice(Object key, List<T> options) {
        if (options.size() < 2 || !vmasMatchLinux) {
            return options;
        }
        int option = hiddenChoices.computeIfAbsent(key, unused -> decisions.chooseWithoutPreemption(options.size()));
        return List.of(options.get(option));
    }

    @Override
    public boolean swapsLargeFolios() {
        return !setup.is(Arg.SWAP, "file");
    }

    /** Updates what this class remembers of the past, from the state after an operation. */
    void afterStep(Machine m) {
        hasAllocatedPages |= !m.folios().isEmpty();
        foliosMappedByThree.removeIf(m::free); // forget the folios that are free again
        if (m.bounds().order() > 0 && m.mms().keys().size() > 2) {
            for (Pfn head : m.folios().keys()) {
                if (m.folio(head).large() && !foliosMappedByThree.contains(head) && processesMapping(m, head) > 2) {
                    foliosMappedByThree.add(head);
                }
            }
        }
    }

    private static long processesMapping(Machine m, Pfn head) {
        return m.mms().count(space -> space.ptes().any(pte -> mapsFolio(m, pte, head)));
    }

    private static boolean mapsFolio(Machine m, Pte pte, Pfn head) {
        return pte instanceof Pte.Present present && m.head(present.page()).equals(head);
    }

    @Override
    public boolean mayHaveHadThreeProcesses(Machine m, Pfn head) {
        return foliosMappedByThree.contains(head);
    }

    @Override
    public boolean hasAllocatedPages() {
        return hasAllocatedPages;
    }

    /** Whether the run's release can perform the operation. This chooses a release only if one of the two cannot. */
    @Override
    public boolean hasOperation(Op op) {
        for (LinuxRelease release : RELEASES) {
            if (!release.takes(op)) {
                return release().takes(op);
            }
        }
        return true;
    }

    @Override
    public boolean triesEveryPolicy() {
        return false;
    }

    @Override
    public boolean followsLinux73() {
        return release() == LinuxRelease.LINUX_7_3;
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

    @Override
    public boolean hasMetLimit(PlanLimit limit) {
        return limits.met().contains(limit);
    }

    @Override
    public boolean injectsFailure() {
        return injectsFailure;
    }

    /** Returns the run's release, and chooses it if that has not happened yet. */
    private LinuxRelease release() {
        if (chosenRelease == null) {
            chosenRelease = RELEASES.get(decisions.chooseWithoutPreemption(RELEASES.size()));
        }
        return chosenRelease;
    }
}
