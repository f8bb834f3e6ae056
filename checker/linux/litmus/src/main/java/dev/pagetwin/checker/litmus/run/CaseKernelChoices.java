package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.plan.KernelChoices;
import dev.pagetwin.checker.litmus.plan.PlanLimit;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The {@code KernelChoices} of one run of a case, which follow the defaults of Linux 6.12 or 7.3. */
final class CaseKernelChoices implements KernelChoices {
    private final Decisions decisions;

    private final Call setup;

    private final ReachedLimits limits;

    private final ReleaseChoice release;
    private final FolioHistory history = new FolioHistory();
    private final MlockHistory mlocks = new MlockHistory();

    private final Map<Object, Integer> pickedOptions = new HashMap<>();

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
        // The device "file" is on a rotating disk, from which Linux always reads ahead by slot.
        boolean isByAddress = setup.is(Arg.READAHEAD, "vma") && !setup.is(Arg.SWAP, "file");
        return isByAddress ? ReadaheadMode.BY_ADDRESS : ReadaheadMode.BY_SLOT;
    }

    void setInjectsFailure(boolean allowed) {
        injectsFailure = allowed;
    }

    @Override
    public boolean injectsFailure() {
        return injectsFailure;
    }

    // ---- what has happened earlier in the run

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
     * Within a call, equal keys get the same option. If Linux may have more VMAs than the model, equal keys promise
     * nothing, and all options are returned.
     */
    @Override
    public <T> List<T> hiddenChoice(Object key, List<T> options) {
        if (options.size() < 2 || !vmasMatchLinux) {
            return options;
        }
        int option = pickedOptions.computeIfAbsent(key, _ -> decisions.chooseWithoutPreemption(options.size()));
        return List.of(options.get(option));
    }

    void afterCall(boolean vmasMatchLinux) {
        this.vmasMatchLinux = vmasMatchLinux;
        pickedOptions.clear();
    }

    /** The past of a run on which Linux's behaviour depends, but which a {@link Machine} does not keep. */
    private static final class FolioHistory {
        private boolean hasAllocatedPages;

        /** The large folios that three processes have mapped at once, each by its first page. */
        private final Set<Pfn> foliosMappedByThree = new HashSet<>();

        void afterStep(Machine m) {
            hasAllocatedPages |= !m.folios().isEmpty();
            foliosMappedByThree.removeIf(m::free); // forget the folios that are free again
            boolean allowsLargeFolios = m.bounds().order() > 0;
            if (allowsLargeFolios && m.mms().keys().size() > 2) {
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

        /** If no page was ever allocated, no VMA can have an {@code anon_vma}. */
        boolean hasAllocatedPages() {
            return hasAllocatedPages;
        }

        /** Once three processes have, Linux 7.3 can no longer tell exactly whether the folio is shared. */
        boolean wasMappedByThreeProcesses(Pfn head) {
            return foliosMappedByThree.contains(head);
        }
    }
}
