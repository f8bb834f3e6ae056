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
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The menu of what the user can do next in the browser. It offers steps (single operations of the specification) and
 * {@link Moves} (sequences of steps, such as whole system calls). The offers are grouped by their actor, such as a
 * process or reclaim. For each step or move that is not possible now, this class keeps a refusal: a sentence with the
 * reason.
 */
final class NextSteps {
    /** The most offers with the same name in one group. The user can still type the others. */
    private static final int MAX_OFFERS_PER_NAME = 8;

    private static final String RECLAIM = "Reclaim";
    private static final String SWAP = "swapoff and the swap cache";
    private static final String MIGRATION = "Migration and split";

    /**
     * For each actor that is not a process, the names of its steps, or of whole kernel paths such as "reclaim". Any
     * other step is taken by the process in its first argument.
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

    /**
     * A call or a step that can be taken.
     *
     * @param line what the user would type
     * @param function the kernel function of a step; empty for a call, and for an access by hardware
     * @param usual whether this is the first offer with its name. The web page hides the other offers until the user
     *     types
     */
    record Offer(String name, String line, String function, String effect, boolean usual) {}

    /** What one actor can do. */
    record Group(String actor, List<Offer> calls, List<Offer> steps) {}

    private final Map<String, Group> groups = new LinkedHashMap<>();
    private final List<String> refusals = new ArrayList<>();
    private final Set<String> moveNames = new HashSet<>();

    private NextSteps() {}

    static NextSteps buildMenu(ChosenRun run, SelectedPage selectedPage) {
        Moves moves = run.servedModel().moves();
        NextSteps next = new NextSteps();
        Machine machine = selectedPage.machine();
        List<MmId> processes = new ArrayList<>(machine.mms().keys());
        // The process of the selected page comes first, since false sorts before true.
        processes.sort(Comparator.comparing(mm -> !mm.equals(selectedPage.mm())));
        // Create these groups now, so that they come first in the menu.
        Stream.of(RECLAIM, SWAP, MIGRATION).forEach(next::groupOf);
        for (MmId mm : processes) {
            next.groupOf(processActor(mm));
            next.addMoves(moves.movesToOffer(mm, selectedPage), mm, machine);
        }
        for (Op op : new NearbySteps(selectedPage).list()) {
            // A move and a step may have the same name. The line for the step then starts with the step number.
            boolean isAmbiguous = next.moveNames.contains(Ops.kindOf(op).name());
            String numberPrefix = isAmbiguous ? run.ops().size() + 1 + " " : "";
            next.addStep(op, numberPrefix + OpText.of(op), machine);
        }
        return next;
    }

    private void addMoves(List<Moves.Move> moves, MmId mm, Machine machine) {
        for (Moves.Move move : moves) {
            String name = move.name();
            moveNames.add(name);
            try {
                List<String> steps = move.steps(machine).stream()
                        .map(op -> Ops.kindOf(op).name())
                        .distinct()
                        .toList();
                addOffer(
                        groupOf(processActor(mm)).calls(),
                        name,
                        move.line(),
                        /* function= */ "",
                        "the whole call: " + Phrases.first(4, steps));
            } catch (BadInput refused) {
                refusals.addAll(refused.lines());
            }
        }
    }

    private void addStep(Op op, String line, Machine machine) {
        // The guard is the step's precondition. It returns null if the step is possible.
        Rejection reason = op.guard(machine);
        if (reason == null) {
            addOffer(
                    groupOf(actorOf(op)).steps(),
                    Ops.kindOf(op).name(),
                    line,
                    Ops.kindOf(op).kernelFunction(),
                    OpText.phrase(op));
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

    /** @throws IllegalStateException if the step names no process, and {@link #ACTORS} lacks it */
    static String actorOf(Op op) {
        OpKind kind = Ops.kindOf(op);
        for (Map.Entry<String, Set<String>> actor : ACTORS.entrySet()) {
            if (actor.getValue().contains(kind.name()) || actor.getValue().contains(kind.path())) {
                return actor.getKey();
            }
        }
        if (kind.args().get(0).of(op) instanceof MmId mm) {
            return processActor(mm);
        }
        throw new IllegalStateException(kind + " has no actor");
    }

    private static String processActor(MmId mm) {
        return "Process " + mm;
    }

    private Group groupOf(String actor) {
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
}
