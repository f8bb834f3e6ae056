package dev.pagetwin.checker.linux.conform;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.diagram.SeenOnLinux;
import dev.pagetwin.checker.model.diagram.Sighting;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.page.AbstractPage;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Memory;
import dev.pagetwin.spec.syscall.Program;
import dev.pagetwin.spec.syscall.Step;
import dev.pagetwin.spec.syscall.Vma;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs Linux and the model side by side, breadth first. After each call, some result of the model must have the same
 * state in every page of both processes. The search goes on from those results alone, so the model must follow the whole
 * sequence of calls, not only each change by itself.
 */
public final class Conformance {
    /** A page before and after a call that has changed it. */
    record PageChange(AbstractPage before, CallType call, AbstractPage after) {}

    /** The states and changes that one side has shown. */
    record Seen(Set<AbstractPage> states, Set<PageChange> changes) {
        Seen() {
            this(new HashSet<>(), new HashSet<>());
        }

        void add(List<AbstractPage> before, Call call, List<AbstractPage> after) {
            states.addAll(after);
            for (int i = 0; i < after.size(); i++) {
                if (!before.get(i).equals(after.get(i))) {
                    changes.add(new PageChange(before.get(i), call.type(), after.get(i)));
                }
            }
        }
    }

    /** @param exhausted whether the last calls led to no new state */
    record Searched(String space, int states, int calls, int depth, boolean exhausted) {}

    /**
     * A state in which both sides agree.
     *
     * @param memory the state of the system call specification, which tells what calls are defined
     */
    private record Node(List<Call> calls, Memory memory, List<AbstractPage> pages, Machines model) {
        Identity identity() {
            List<Vma> vmas = new ArrayList<>();
            for (int mm = 0; mm < CallSpace.PROCESSES && memory.alive(mm); mm++) {
                for (int va = 0; va < memory.pages(); va++) {
                    vmas.add(memory.vma(mm, va));
                }
            }
            Machine sample = model.states().iterator().next();
            List<Boolean> holes = sample.bounds().offsetIds().stream()
                    .map(offset -> !sample.file().entries().has(offset))
                    .toList();
            return new Identity(
                    pages, vmas, holes, sample.mms().sum(mm -> mm.pins().size()));
        }
    }

    /** The search visits one node of each identity. Pins and the file's holes matter, but no page's state has them. */
    private record Identity(List<AbstractPage> pages, List<Vma> vmas, List<Boolean> holes, int pins) {}

    private static final BinaryOperator<Program> SHORTER = BinaryOperator.minBy(
            Comparator.comparingInt(program -> program.calls().size()));

    final Seen inLinux = new Seen();
    final Seen inModel = new Seen();
    final List<Searched> searched = new ArrayList<>();

    /** The mismatches by their title, each list in the order of the search. */
    final Map<String, List<Mismatch>> mismatches = new LinkedHashMap<>();

    private final Map<Sighting, Program> sightings = new HashMap<>();
    private final PageSource linux;
    private final Predicate<Op> release;
    private final Progress progress;
    private int compared;

    /** @param release whether the model may take an operation, such as {@code LinuxRelease.takes} */
    public Conformance(PageSource linux, Predicate<Op> release, Progress progress) {
        this.linux = linux;
        this.release = release;
        this.progress = progress;
    }

    /**
     * Makes every call of a space in every state, down to the space's depth. A sequence ends at its first mismatch.
     *
     * @throws Unsupported if a call fails on the kernel, or its state cannot be read
     */
    public void search(CallSpace space) {
        int comparedBefore = compared;
        List<AbstractPage> empty = Collections.nCopies(CallSpace.PROCESSES * space.pages(), AbstractPage.EMPTY);
        List<Node> level = List.of(new Node(
                List.of(), Memory.initial(space.start().setup()), empty, Machines.boot(space.bounds(), release)));
        for (Call call : space.start().calls()) {
            level = expand(space, level, List.of(call), new HashSet<>());
        }
        Set<Identity> visited = new HashSet<>();
        level.forEach(node -> visited.add(node.identity()));
        int depth = 0;
        for (; depth < space.depth() && !level.isEmpty(); depth++) {
            level = expand(space, level, space.calls(), visited);
        }
        searched.add(new Searched(
                space.name(), visited.size(), compared - comparedBefore, depth, depth > 0 && level.isEmpty()));
    }

    private List<Node> expand(CallSpace space, List<Node> level, List<Call> calls, Set<Identity> visited) {
        List<Node> next = new ArrayList<>();
        for (Node node : level) {
            for (Call call : calls) {
                Node child = compare(space, node, call);
                if (child != null && visited.add(child.identity())) {
                    next.add(child);
                }
            }
        }
        return next;
    }

    /** Makes a call on both sides. Returns null if it is not defined in this state, or if they differ. */
    private @Nullable Node compare(CallSpace space, Node node, Call call) {
        Memory memory = new Step(call).predict(node.memory());
        if (memory == null) {
            return null;
        }
        compared++;
        progress.at(space.name() + ", " + Phrases.count(compared, "call"), 0, 0);
        Program program = new Program(space.start().setup(), node.calls()).then(List.of(call));
        List<AbstractPage> observed = linux.after(space, program.calls());
        inLinux.add(node.pages(), call, observed);

        Map<List<AbstractPage>, Set<Machine>> results = new LinkedHashMap<>();
        Machines possible = node.model().after(space.plans().of(call)).where(Conformance::atRest);
        for (Machine m : possible.states()) {
            results.computeIfAbsent(pages(m), unused -> new LinkedHashSet<>()).add(m);
        }
        results.keySet().forEach(result -> inModel.add(node.pages(), call, result));

        Set<Machine> agreeing = results.get(observed);
        if (agreeing == null) {
            Mismatch mismatch =
                    Mismatch.closest(program, node.pages(), observed, new LinkedHashSet<>(results.keySet()));
            mismatches
                    .computeIfAbsent(mismatch.title(), unused -> new ArrayList<>())
                    .add(mismatch);
            return null;
        }
        Machines explaining = possible.where(agreeing::contains);
        // A call that has changed no page is no evidence of the steps within it.
        if (!observed.equals(node.pages())) {
            for (Sighting sighting : explaining.surelyTaken()) {
                sightings.merge(sighting, program, SHORTER);
            }
        }
        return new Node(program.calls(), memory, observed, explaining.beforeNextCall());
    }

    /** The arrows of the state diagrams that Linux has taken so far, for a kernel with this {@code uname -r}. */
    public SeenOnLinux arrows(String kernel) {
        Map<Sighting, String> programs = new HashMap<>();
        sightings.forEach((sighting, program) ->
                programs.put(sighting, program.toString().strip().replace("\n", "; ")));
        return new SeenOnLinux(kernel, programs);
    }

    /** A call that is left half done must not pass for one that has changed nothing. */
    private static boolean atRest(Machine m) {
        return !m.mms().any(mm -> mm.call() != null)
                && !m.folios().any(folio -> folio.locked() && folio.lock() != FolioLock.OFFLINE);
    }

    private static List<AbstractPage> pages(Machine m) {
        List<AbstractPage> pages = new ArrayList<>();
        for (MmId mm : m.bounds().mmIds()) {
            for (Va va : m.bounds().vaIds()) {
                pages.add(AbstractPage.of(m, mm, va));
            }
        }
        return pages;
    }
}
