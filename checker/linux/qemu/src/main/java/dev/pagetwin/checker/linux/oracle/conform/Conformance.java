package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.litmus.plan.KernelChoices;
import dev.pagetwin.checker.litmus.plan.PlanLimit;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.checker.model.report.diagram.SeenOnLinux;
import dev.pagetwin.checker.model.report.diagram.Sighting;
import dev.pagetwin.checker.model.script.page.AbstractPage;
import dev.pagetwin.checker.model.script.page.AbstractPage.Flag;
import dev.pagetwin.spec.Machine;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks that the model, pagetwin's executable specification of the kernel, can explain what a real kernel does. This
 * is the work of {@code pagetwin linux conform}. The check makes the same system calls on Linux and on the model, and
 * compares the states of their pages after each call.
 *
 * <p>A {@link KernelWorkload} has a <i>start</i>, which is a fixed list of calls, and a set of calls to try after it in
 * every order. A workload may be made from a <i>litmus test</i>, a short test program. Such a test has several
 * <i>cases</i>, and each case becomes a workload with the name of the test. The search is breadth first, and a
 * <i>level</i> is the list of its nodes at one depth:
 *
 * <ol>
 *   <li>The model makes a call, and returns every state in which it may end. There are several, since the model leaves
 *       policy open, such as which pages reclaim takes.
 *   <li>Linux makes the same call.
 *   <li>The model's results whose pages agree with Linux's become the next node. So the model must explain the whole
 *       sequence of calls, and not only each change by itself.
 *   <li>If no result agrees, that is a {@link Mismatch}.
 * </ol>
 *
 * <p>The model's state diagrams show a transition of a page as an <i>arrow</i>. The search also records which arrows
 * Linux has provably taken. A {@link Sighting} names one such arrow. {@link ConformanceReport} prints the results.
 */
public final class Conformance {
    /** A page before and after a call that has changed it. */
    record PageChange(AbstractPage before, CallType call, AbstractPage after) {}

    /** The page states and changes that one side, either Linux or the model, has shown. */
    record Seen(Set<AbstractPage> states, Set<PageChange> changes) {
        Seen() {
            this(new HashSet<>(), new HashSet<>());
        }

        /** Records one call. The two lists have the same pages in the same order. */
        void add(List<AbstractPage> before, Call call, List<AbstractPage> after) {
            states.addAll(after);
            for (int i = 0; i < after.size(); i++) {
                if (!before.get(i).equals(after.get(i))) {
                    changes.add(new PageChange(before.get(i), call.type(), after.get(i)));
                }
            }
        }
    }

    /**
     * The size of the search for one workload.
     *
     * @param depth how many calls deep it went after the start
     * @param exhausted whether it ended because the last calls led to no new state
     */
    record Searched(String workload, int states, int calls, int depth, boolean exhausted) {
        /** Adds the size for another case of the same litmus test. */
        Searched plus(Searched other) {
            return new Searched(
                    workload,
                    states + other.states,
                    calls + other.calls,
                    Math.max(depth, other.depth),
                    exhausted && other.exhausted);
        }
    }

    /**
     * A state in which both sides agree.
     *
     * @param calls the calls that lead to it
     * @param memory the state of a second, simpler specification, which describes only what user space sees. It
     *     has the VMAs, and tells which calls are defined
     * @param pages the compared pages, as Linux shows them
     * @param model the states of the model that show the same pages
     * @param ignored the minor flags (the contiguous bit and the dirty bits) in which the two sides have differed
     *     after an earlier call. They are no longer compared
     * @param limits the known shortcomings of the model that these calls have run into. They may explain a
     *     mismatch
     */
    private record Node(
            List<Call> calls,
            Memory memory,
            List<AbstractPage> pages,
            Set<WorkloadModel.State> model,
            Set<Flag> ignored,
            Set<PlanLimit> limits) {
        /** Returns the parts of this node by which the search recognises a state that it has visited. */
        Identity identity() {
            // The VMA at each page of each living process.
            List<Vma> vmas = new ArrayList<>();
            for (int mm = 0; mm < Memory.PROCESSES; mm++) {
                boolean isAlive = memory.alive(mm);
                for (int va = 0; isAlive && va < memory.pages(); va++) {
                    vmas.add(memory.vma(mm, va));
                }
            }
            // Take the holes and the pins from any one of the model's states. These states all show the same pages.
            Machine sample = model.iterator().next().machine();
            // For each offset of the mapped file, whether the file has nothing there.
            List<Boolean> holes = sample.bounds().offsetIds().stream()
                    .map(offset -> !sample.file().entries().has(offset))
                    .toList();
            // Dirty bits would multiply the states. They are kept only for a lazyfree page (MADV_FREE), where they
            // decide whether reclaim discards the page.
            List<AbstractPage> pagesWithoutDirtyBits = pages.stream()
                    .map(page -> page.folio() == AbstractPage.Backing.LAZYFREE ? page : page.without(DIRTY))
                    .toList();
            // The number of pins on pages (as by pin_user_pages()), summed over all processes.
            int pins = sample.mms().sum(mm -> mm.pins().size());
            return new Identity(pagesWithoutDirtyBits, vmas, holes, pins);
        }
    }

    /**
     * What makes two nodes the same, so that the search visits only one of them. Pins and the holes of the file affect
     * later calls, but do not show in any page's state.
     */
    private record Identity(List<AbstractPage> pages, List<Vma> vmas, List<Boolean> holes, int pins) {}

    /**
     * The state in which the start of a workload has ended. The cases of a litmus test share their name, but can differ
     * in their setup and in the {@code addresses} of the compared pages.
     */
    private record EndState(String workload, Call setup, List<String> addresses, Identity identity) {}

    /**
     * The most end states of one litmus test from which the search tries further calls. Each such end state costs up to
     * a few hundred calls.
     */
    static final int MAX_FOLLOWED = 4;

    /** The dirty bits of a PTE and of a folio. */
    private static final Set<Flag> DIRTY = Set.of(Flag.DIRTY_PTE, Flag.DIRTY_FOLIO);

    /** Picks the program with fewer calls. */
    private static final BinaryOperator<Program> SHORTER = BinaryOperator.minBy(
            Comparator.comparingInt(program -> program.calls().size()));

    // The results so far, which ConformanceReport reads.

    /** The page states and changes that Linux has shown. */
    final Seen inLinux = new Seen();

    /** The page states and changes that the model allows for the same calls. */
    final Seen inModel = new Seen();

    /** The size of the search, by the name of the workload. */
    final Map<String, Searched> searched = new LinkedHashMap<>();

    /** The features that the model lacks. Calls that need one of them were left out. */
    final Set<String> lacking = new TreeSet<>();

    /** For each workload whose start did not run to its end on both sides, the call at which it stopped. */
    final Map<String, Call> cutShort = new TreeMap<>();

    /** The mismatches by their title, each list in the order of the search. */
    final Map<String, List<Mismatch>> mismatches = new LinkedHashMap<>();

    /** For each arrow that Linux has taken, the shortest program that shows it. */
    private final Map<Sighting, Program> sightings = new HashMap<>();

    /** The states in which the starts of all workloads so far have ended. */
    private final Set<EndState> endStates = new HashSet<>();

    /** Makes calls on the real kernel, and returns the states of its pages. */
    private final PageSource linux;

    /**
     * Restricts the model to the operations that the kernel's release has, and gives that release's usual choices of
     * policy.
     */
    private final KernelChoices releaseChoices;

    private final Progress progress;

    /** The number of calls that were compared so far. */
    private int comparedCalls;

    /**
     * Creates a search that has seen nothing yet.
     *
     * @param release see {@link #releaseChoices}
     */
    public Conformance(PageSource linux, KernelChoices release, Progress progress) {
        this.linux = linux;
        this.releaseChoices = release;
        this.progress = progress;
    }

    /**
     * Makes every call of a workload in every state, down to the workload's depth. A sequence ends at its first
     * mismatch, unless only minor flags differ. Of the cases of one litmus test, only the first {@value #MAX_FOLLOWED}
     * with distinct end states are searched beyond their start.
     *
     * @throws Unsupported if the kernel's state cannot be read
     */
    public void search(KernelWorkload workload) {
        int comparedBefore = comparedCalls;
        WorkloadModel model = new WorkloadModel(workload, releaseChoices);
        List<Node> level = runStart(model);
        Set<Identity> visited = new HashSet<>();
        level.forEach(node -> visited.add(node.identity()));
        boolean searchesBeyondStart = recordEndState(workload, level);
        int maxDepth = searchesBeyondStart ? workload.depth() : 0;
        int depth = 0;
        for (; depth < maxDepth && !level.isEmpty(); depth++) {
            level = expand(model, level, workload.calls(), visited);
        }
        boolean exhausted = depth > 0 && level.isEmpty();
        Searched size = new Searched(workload.name(), visited.size(), comparedCalls - comparedBefore, depth, exhausted);
        searched.merge(workload.name(), size, Searched::plus);
    }

    /**
     * Compares the calls of a workload's start. Returns a list with the node after them, or an empty list if they were
     * cut short.
     */
    private List<Node> runStart(WorkloadModel model) {
        KernelWorkload workload = model.workload();
        Memory memory = Memory.initial(workload.start().setup());
        Node boot = new Node(
                /* calls= */ List.of(),
                memory,
                model.pages(model.boot()),
                Set.of(model.boot()),
                /* ignored= */ Set.of(),
                /* limits= */ Set.of());
        List<Node> level = List.of(boot);
        for (Call call : workload.start().calls()) {
            // With one node and one call, the level stays a single node, or becomes empty and stays empty. The visited
            // set is new each time, since a call of the start may lead back to an earlier state.
            level = expand(model, level, List.of(call), /* visited= */ new HashSet<>());
            if (level.isEmpty()) {
                // Only the first call that has left the level empty is kept.
                cutShort.putIfAbsent(workload.name(), call);
            }
        }
        return level;
    }

    /** Records the state after a workload's start, and returns whether the search should go on from it. */
    private boolean recordEndState(KernelWorkload workload, List<Node> afterStart) {
        if (afterStart.isEmpty()) {
            return false;
        }
        Identity identity = afterStart.get(0).identity();
        boolean isNew =
                endStates.add(new EndState(workload.name(), workload.start().setup(), workload.addresses(), identity));
        return isNew && endStates(workload.name()) <= MAX_FOLLOWED;
    }

    /** The number of distinct states in which the starts of the workloads with this name have ended. */
    long endStates(String workload) {
        return endStates.stream()
                .filter(state -> state.workload().equals(workload))
                .count();
    }

    /** Makes each call in each node of a level, and returns the nodes that have not been visited yet. */
    private List<Node> expand(WorkloadModel model, List<Node> level, List<Call> calls, Set<Identity> visited) {
        List<Node> next = new ArrayList<>();
        for (Node node : level) {
            for (Call call : calls) {
                Node child = compare(model, node, call);
                if (child != null && visited.add(child.identity())) {
                    next.add(child);
                }
            }
        }
        return next;
    }

    /**
     * Makes a call on both sides, and returns the node after it. Returns null if the call is not defined in this state,
     * if the model lacks it, or if the two sides differ in more than minor flags.
     */
    private @Nullable Node compare(WorkloadModel model, Node node, Call call) {
        // predict() returns null if the behaviour of the call is undefined in this state.
        Memory memory = new Step(call).predict(node.memory());
        if (memory == null) {
            return null;
        }
        WorkloadModel.Ends ends = model.after(node.model(), call);
        // ends.arrows() maps each state in which the call may end in the model to the arrows on the way there.
        // ends.lacking() names the missing features of the model at which a way had to stop.
        boolean modelLacksCall = ends.arrows().isEmpty() && !ends.lacking().isEmpty();
        if (modelLacksCall) {
            lacking.addAll(ends.lacking());
            return null;
        }
        KernelWorkload workload = model.workload();
        comparedCalls++;
        progress.at(workload.name() + ", " + Phrases.count(comparedCalls, "call"), /* steps= */ 0, /* max= */ 0);
        // Linux is given the whole sequence: the calls that lead to the node, and then the new call.
        Program program = new Program(workload.start().setup(), node.calls()).then(List.of(call));
        List<AbstractPage> observed;
        try {
            observed = withoutFlags(node.ignored(), linux.after(workload, program.calls()));
        } catch (PageSource.KernelFailure failure) {
            addMismatch(Mismatch.ofFailure(program, String.valueOf(failure.getMessage())));
            return null;
        }
        inLinux.add(node.pages(), call, observed);

        Map<List<AbstractPage>, Set<WorkloadModel.State>> modelResults = resultsByPages(model, ends, node.ignored());
        modelResults.keySet().forEach(result -> inModel.add(node.pages(), call, result));
        // The model's states that show exactly the pages of Linux; null if there are none.
        Set<WorkloadModel.State> agreeing = modelResults.get(observed);
        Set<PlanLimit> limits = ends.limits();
        limits.addAll(node.limits());
        if (agreeing == null) {
            // Report how the pages of Linux differ from the most similar result of the model.
            Mismatch mismatch = Mismatch.closest(
                    program,
                    workload.addresses(),
                    node.pages(),
                    observed,
                    new LinkedHashSet<>(modelResults.keySet()),
                    limits);
            addMismatch(mismatch);
            // Compare again without the minor flags that differ. If the sides then agree, go on, and keep ignoring
            // these flags. Otherwise the sequence ends here.
            Set<Flag> ignored = new HashSet<>(node.ignored());
            Mismatch.MINOR.stream().filter(mismatch::concerns).forEach(ignored::add);
            List<AbstractPage> masked = withoutFlags(ignored, observed);
            Set<WorkloadModel.State> nearlyAgreeing =
                    resultsByPages(model, ends, ignored).get(masked);
            return nearlyAgreeing == null
                    ? null
                    : new Node(program.calls(), memory, masked, nearlyAgreeing, ignored, limits);
        }
        // An arrow is proved if the model takes it on the way to every agreeing state. A call that has changed nothing
        // but dirty bits proves no arrow.
        boolean hasChangedPage = !withoutFlags(DIRTY, observed).equals(withoutFlags(DIRTY, node.pages()));
        if (hasChangedPage) {
            for (Sighting sighting : ends.surelyTaken(agreeing)) {
                sightings.merge(sighting, program, SHORTER);
            }
        }
        return new Node(program.calls(), memory, observed, agreeing, node.ignored(), limits);
    }

    private void addMismatch(Mismatch mismatch) {
        mismatches
                .computeIfAbsent(mismatch.title(), unused -> new ArrayList<>())
                .add(mismatch);
    }

    /**
     * Groups the model's states in which a call may end. The key is the pages that a state shows, without the ignored
     * flags.
     */
    private static Map<List<AbstractPage>, Set<WorkloadModel.State>> resultsByPages(
            WorkloadModel model, WorkloadModel.Ends ends, Set<Flag> ignored) {
        Map<List<AbstractPage>, Set<WorkloadModel.State>> results = new LinkedHashMap<>();
        for (WorkloadModel.State state : ends.arrows().keySet()) {
            results.computeIfAbsent(withoutFlags(ignored, model.pages(state)), unused -> new LinkedHashSet<>())
                    .add(state);
        }
        return results;
    }

    /**
     * Returns pages without some flags, for comparing them. Also clears {@code PG_dirty} of an anonymous folio outside
     * the swap cache: reclaim writes such a folio in any case, so the flag makes no difference.
     */
    private static List<AbstractPage> withoutFlags(Set<Flag> flags, List<AbstractPage> pages) {
        List<AbstractPage> masked = new ArrayList<>();
        for (AbstractPage page : pages) {
            boolean alwaysWritten = page.folio() == AbstractPage.Backing.ANON && !page.has(Flag.SWAP_CACHE);
            masked.add((alwaysWritten ? page.with(Flag.DIRTY_FOLIO, false) : page).without(flags));
        }
        return masked;
    }

    /**
     * Returns the arrows that Linux has taken so far, each with its shortest program on one line.
     *
     * @param kernel the kernel's release, as {@code uname -r} prints it
     */
    public SeenOnLinux arrows(String kernel) {
        Map<Sighting, String> programs = new HashMap<>();
        sightings.forEach((sighting, program) ->
                programs.put(sighting, program.toString().strip().replace("\n", "; ")));
        return new SeenOnLinux(kernel, programs);
    }
}
