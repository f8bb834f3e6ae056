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
 * The menu of what the user can do next in the browser. It offers steps, which are single operations of the
 * specification. It may also offer {@link Moves}, which are whole system calls; the menu names them "calls".
 *
 * <p>The offers are grouped by their <em>actor</em>: whoever takes the step, such as a process or reclaim. A step or
 * move that is not possible now gets a <em>refusal</em> instead of an offer: a sentence with the reason.
 */
final class NextSteps {
    /** The most offers with the same name in one group. The user can still type the others. */
    private static final int MAX_OFFERS_PER_NAME = 8;

    private static final String RECLAIM = "Reclaim";
    private static final String SWAP = "swapoff and the swap cache";
    private static final String MIGRATION = "Migration and split";

    /**
     * The steps of each actor that is not a process. A name such as "reclaim" also covers all steps "reclaim.*". A step
     * that is not listed belongs to the process that is its first argument.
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
     * A move or a step that can be taken.
     *
     * @param line what the user would type
     * @param function the kernel function that a step models; empty for a move, and for an access by hardware
     * @param effect a few words on what it does
     * @param usual whether this is the first offer with its name, and so has the most usual arguments. The web page
     *     hides the other offers until the user types
     */
    record Offer(String name, String line, String function, String effect, boolean usual) {}

    /** What one actor can do. {@code calls} holds its moves. */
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
            // A move and a step may have the same name, such as "fork". The bare name then means the move, and the step
            // is written with its number in the run, as in "5 fork".
            boolean isAmbiguous = next.moveNames.contains(Ops.kindOf(op).name());
            int stepNumber = run.ops().size() + 1;
            String numberPrefix = isAmbiguous ? stepNumber + " " : "";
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

    /**
     * The actor of a step, which is the heading of its group in the menu.
     *
     * @throws IllegalStateException if {@link #ACTORS} does not list the step, and its first argument is not a process
     */
    static String actorOf(Op op) {
        OpKind kind = Ops.kindOf(op);
        for (Map.Entry<String, Set<String>> actor : ACTORS.entrySet()) {
            // kind.path() is the step's name up to the dot, such as "reclaim" for "reclaim.unmap".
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
