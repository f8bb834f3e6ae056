package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.state.MmId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The menu of what the user can do next in the browser. It offers steps, which are single operations of the
 * specification. It may also offer {@link Moves}, which are whole system calls; the menu names them "calls".
 *
 * <p>The offers are grouped by their <em>actor</em>: whoever takes the step, such as a process or reclaim. A step or
 * move that is not possible now gets a <em>refusal</em> instead of an offer: a sentence with the reason.
 */
final class NextSteps {
    /** The most offers with the same name in one group. The user can still type the others. */
    private static final int MAX_OFFERS_PER_NAME = 8;

    /**
     * A move or a step that can be taken.
     *
     * @param line what the user would type
     * @param function the kernel function that a step models; empty for a move, and for an access by hardware
     * @param effect a few words on what it does
     * @param usual whether this is its group's first offer with this name, and so has the most usual arguments. The
     *     web page hides the other offers until the user types
     */
    record Offer(String name, String line, String function, String effect, boolean usual) {}

    /**
     * The offers of one actor.
     *
     * @param calls the offers of moves
     * @param steps the offers of single steps
     */
    record Group(String actor, List<Offer> calls, List<Offer> steps) {}

    private final Machine machine;

    /** The number that the next step will have in the run. */
    private final int stepNumber;

    private final Map<String, Group> groups = new LinkedHashMap<>();
    private final List<String> refusals = new ArrayList<>();
    private final Set<String> moveNames = new HashSet<>();

    private NextSteps(Machine machine, int stepNumber) {
        this.machine = machine;
        this.stepNumber = stepNumber;
    }

    static NextSteps buildMenu(Position here, SelectedPage selectedPage, Moves moves) {
        NextSteps menu = new NextSteps(selectedPage.machine(), here.steps().size() + 1);
        // Create these groups now, so that they come first in the menu.
        menu.getOrAddGroup(StepActors.RECLAIM);
        menu.getOrAddGroup(StepActors.SWAP);
        menu.getOrAddGroup(StepActors.MIGRATION);
        for (MmId mm : processesWithSelectedFirst(selectedPage)) {
            Group group = menu.getOrAddGroup(StepActors.ofProcess(mm));
            for (Moves.Move move : moves.movesToOffer(mm, selectedPage)) {
                menu.addMove(move, group);
            }
        }
        new NearbySteps(selectedPage).list().stream().filter(here.allowed()).forEach(menu::addStep);
        return menu;
    }

    private static List<MmId> processesWithSelectedFirst(SelectedPage selectedPage) {
        List<MmId> processes = new ArrayList<>(selectedPage.machine().mms().keys());
        if (processes.remove(selectedPage.mm())) {
            processes.add(0, selectedPage.mm());
        }
        return processes;
    }

    /** Adds an offer or a refusal for a move. */
    private void addMove(Moves.Move move, Group group) {
        moveNames.add(move.name());
        try {
            List<String> stepNames = move.steps(machine).stream()
                    .map(op -> Ops.kindOf(op).name())
                    .distinct()
                    .toList();
            String effect = "the whole call: " + Phrases.first(4, stepNames);
            addOffer(group.calls(), move.name(), move.line(), /* function= */ "", effect);
        } catch (BadInput refused) {
            refusals.addAll(refused.lines());
        }
    }

    /** Adds an offer or a refusal for a step. All moves must have been added before. */
    private void addStep(Op op) {
        OpKind kind = Ops.kindOf(op);
        // A move and a step may have the same name, such as "fork". The bare name then means the move, and the step is
        // written with its number in the run, as in "5 fork".
        String numberPrefix = moveNames.contains(kind.name()) ? stepNumber + " " : "";
        String line = numberPrefix + OpText.of(op);
        // The guard is the step's precondition. It returns null if the step is possible.
        Rejection reason = op.guard(machine);
        if (reason == null) {
            Group group = getOrAddGroup(StepActors.ofStep(op));
            addOffer(group.steps(), kind.name(), line, kind.kernelFunction(), OpText.phrase(op));
        } else {
            refusals.add(line + " is not possible: " + reason.description());
        }
    }

    private static void addOffer(List<Offer> offers, String name, String line, String function, String effect) {
        long earlierOffers =
                offers.stream().filter(offer -> offer.name().equals(name)).count();
        if (earlierOffers < MAX_OFFERS_PER_NAME) {
            offers.add(new Offer(name, line, function, effect, /* usual= */ earlierOffers == 0));
        }
    }

    private Group getOrAddGroup(String actor) {
        return groups.computeIfAbsent(actor, name -> new Group(name, new ArrayList<>(), new ArrayList<>()));
    }

    List<Group> groups() {
        return groups.values().stream()
                .filter(group -> !group.calls().isEmpty() || !group.steps().isEmpty())
                .toList();
    }

    /** Whether the user can enter moves, and not only single steps. */
    boolean hasMoves() {
        return !moveNames.isEmpty();
    }

    List<String> refusals() {
        return refusals;
    }

    /** Says who takes a step: a process, or a part of the kernel such as reclaim. */
    static final class StepActors {
        static final String RECLAIM = "Reclaim";
        static final String SWAP = "swapoff and the swap cache";
        static final String MIGRATION = "Migration and split";

        /**
         * The steps of each actor that is not a process. A name such as "reclaim" also covers all steps "reclaim.*". A
         * step that is not listed belongs to the process that is its first argument.
         */
        private static final Map<String, Set<String>> ACTORS = Map.of(
                RECLAIM,
                Set.of("reclaim", "pageout", "lazy-free.discard", "batch.discard", "age.reference"),
                SWAP,
                Set.of("swapon", "swapoff", "unuse", "shmem.unuse", "readahead", "free-swap", "flush-slot"),
                MIGRATION,
                Set.of(
                        "migrate",
                        "migrate-alloc",
                        "split",
                        "soft-offline",
                        "pmd.split",
                        "pmd.unmap",
                        "pmd.remap",
                        "zero-page.remap"),
                "ksmd and khugepaged",
                Set.of("ksm", "collapse"),
                "A device or a tracer",
                Set.of("dma", "smmu", "ptrace"),
                "The shmem file",
                Set.of("punch", "shmem.add"));

        private StepActors() {}

        /**
         * The actor of a step, which is the heading of its group in the menu.
         *
         * @throws IllegalStateException if {@link #ACTORS} does not list the step, and its first argument is not a
         * process
         */
        static String ofStep(Op op) {
            OpKind kind = Ops.kindOf(op);
            for (Map.Entry<String, Set<String>> actor : ACTORS.entrySet()) {
                // kind.codePath() is the step's name up to the dot, such as "reclaim" for "reclaim.unmap".
                if (actor.getValue().contains(kind.name()) || actor.getValue().contains(kind.codePath())) {
                    return actor.getKey();
                }
            }
            if (kind.args().get(0).of(op) instanceof MmId mm) {
                return ofProcess(mm);
            }
            throw new IllegalStateException(kind + " has no actor");
        }

        static String ofProcess(MmId mm) {
            return "Process " + mm;
        }
    }
}
