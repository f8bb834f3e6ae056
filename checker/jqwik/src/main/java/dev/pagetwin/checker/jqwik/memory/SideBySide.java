package dev.pagetwin.checker.jqwik.memory;

import dev.pagetwin.checker.jqwik.memory.MemoryCall.Pointer;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.Memory;
import dev.pagetwin.spec.memory.Memory.Feature;
import dev.pagetwin.spec.memory.Memory.Reason;
import dev.pagetwin.spec.memory.MemorySpecification;
import dev.pagetwin.spec.memory.MemorySpecification.Page;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The state of a chain: an implementation and the specification. Both get each call, and must answer alike. */
public final class SideBySide {
    /** The bytes that most accesses use, so that they meet: in the first, a middle and the last granule. */
    static final List<Integer> OFFSETS = List.of(0, 129 * Memory.GRANULE + 5, Memory.PAGE - 1);

    static final String PRESSURE = "memory pressure";
    static final String LEAKS = "leaks";
    static final String BLOCKS = "contpte blocks";

    static final String LEAK_PROBLEM = "memory leaks";

    final Memory memory;
    final MemorySpecification specification;
    final Set<Feature> lacks;
    final int contPtes;
    final boolean countsUse;

    /** The names of the calls that have succeeded, the reasons of refusals, and PRESSURE, LEAKS and BLOCKS. */
    final Set<String> reached = new HashSet<>();

    /** Another thread reads the calls and their right outcomes when a call hangs. */
    final List<MemoryCall> calls = Collections.synchronizedList(new ArrayList<>());

    private final List<Object> outcomes = Collections.synchronizedList(new ArrayList<>());

    SideBySide(Memory memory) {
        this.memory = memory;
        specification = new MemorySpecification(memory.limits());
        lacks = memory.lacks();
        contPtes = memory.contPtes();
        countsUse = memory.inUse().isPresent();
    }

    boolean has(Feature feature) {
        return !lacks.contains(feature);
    }

    /** @throws Mismatch if the implementation is wrong */
    void run(List<MemoryCall> next) {
        for (MemoryCall call : next) {
            compare(call);
            checkBlocks();
            checkLeaks();
        }
        if (!reached.contains(PRESSURE) && differentPages() > memory.limits().ram()) {
            reached.add(PRESSURE);
        }
    }

    private void compare(MemoryCall call) {
        calls.add(call);
        Object found = ask(call.name(), () -> null, () -> call.runOn(memory));
        if (found == Reason.NO_MEMORY && mayRunOutIn(call)) {
            outcomes.add(found);
        } else {
            Object expected = call.runOn(specification);
            outcomes.add(expected);
            if (!found.equals(expected)) {
                String problem = call.name() + (found instanceof Reason ? " is refused with " + found : " is wrong");
                throw mismatch(problem, null, "expected " + expected + ", found " + found);
            }
        }
        reached.add(found instanceof Reason reason ? reason.name() : call.name());
    }

    private boolean mayRunOutIn(MemoryCall call) {
        MemorySpecification after = specification.copy();
        call.runOn(after);
        return after.mayRunOut();
    }

    private void checkBlocks() {
        if (contPtes == 0) {
            return;
        }
        for (int pid : specification.pids()) {
            int lastChecked = -1;
            for (int page : specification.pagesOf(pid).keySet()) {
                int first = page - page % contPtes;
                if (first != lastChecked) {
                    checkBlock(pid, first);
                    lastChecked = first;
                }
            }
        }
    }

    private void checkBlock(int pid, int first) {
        Supplier<@Nullable String> check = () -> "MemoryContract.expectWholeBlock(memory, " + pid + ", " + first + ");";
        Block block = ask("contiguousFrame", check, () -> Block.read(memory, pid, first));
        if (!block.isWhole()) {
            throw mismatch("a contpte block is broken", check.get(), "expected a whole block, found " + block);
        }
        if (block.frames().getFirst().isPresent()) {
            reached.add(BLOCKS);
        }
    }

    private void checkLeaks() {
        if (!countsUse
                || specification.pids().stream()
                        .anyMatch(pid -> !specification.pagesOf(pid).isEmpty())) {
            return;
        }
        String check = "MemoryContract.expect(0, memory.inUse().orElseThrow());";
        long inUse = ask("inUse", () -> check, () -> memory.inUse().orElseThrow());
        if (inUse != 0) {
            throw mismatch(LEAK_PROBLEM, check, "expected 0, found " + inUse);
        }
        if (reached.contains("mmap")) {
            reached.add(LEAKS);
        }
    }

    /** Whatever the implementation throws is its failure, even a stack overflow. */
    private <T extends Object> T ask(String method, Supplier<@Nullable String> check, Supplier<T> question) {
        try {
            return question.get();
        } catch (Throwable e) {
            Mismatch mismatch = mismatch(method + " throws " + e.getClass().getName(), check.get(), "found " + e);
            mismatch.initCause(e);
            throw mismatch;
        }
    }

    /** Pages that are shared or untouched may need no frame, but each different content needs one, or a slot. */
    private long differentPages() {
        return specification.pids().stream()
                .flatMap(pid -> specification.pagesOf(pid).values().stream())
                .filter(page -> !page.bytes().isEmpty() || !page.tags().isEmpty())
                .map(page -> List.of(page.bytes(), page.tags()))
                .distinct()
                .count();
    }

    /** Ends a chain. To read everything after each call would leave nothing in swap. */
    public void finish() {
        readBack();
        unmapAll();
    }

    void readBack() {
        List<MemoryCall> reads = new ArrayList<>();
        if (!specification.swapIsOn()) {
            reads.add(MemoryCall.of("swapon"));
        }
        for (int pid : specification.pids()) {
            specification.pagesOf(pid).forEach((number, page) -> reads.addAll(readsOf(pid, number, page)));
        }
        run(reads);
    }

    /** Brings a leak to light. */
    void unmapAll() {
        List<MemoryCall> munmaps = new ArrayList<>();
        for (int pid : specification.pids()) {
            Set<Integer> pages = specification.pagesOf(pid).keySet();
            for (int first : pages) {
                if (!pages.contains(first - 1)) {
                    int length = 1;
                    while (pages.contains(first + length)) {
                        length++;
                    }
                    munmaps.add(MemoryCall.of("munmap", pid, first, length));
                }
            }
        }
        run(munmaps);
    }

    private List<MemoryCall> readsOf(int pid, int number, Page page) {
        List<MemoryCall> reads = new ArrayList<>();
        if (!page.prot().readable()) {
            reads.add(MemoryCall.of("mprotect", pid, number, 1, Prot.RO, false));
        }
        Set<Integer> offsets = new TreeSet<>(OFFSETS);
        offsets.addAll(page.bytes().keySet());
        page.tags().keySet().forEach(granule -> offsets.add(granule * Memory.GRANULE));
        for (int offset : offsets) {
            Pointer pointer = new Pointer(number, offset, page.tagAt(offset), 0);
            if (has(Feature.TAGS)) {
                reads.add(MemoryCall.of("ldg", pid, pointer));
            }
            reads.add(MemoryCall.of("load", pid, pointer));
        }
        return reads;
    }

    /** @param check the Java statement that fails, unless that is the last call */
    Mismatch mismatch(String problem, @Nullable String check, String finding) {
        List<MemoryCall> callsSoFar = List.copyOf(calls);
        List<String> java = new ArrayList<>();
        for (int i = 0; i < callsSoFar.size(); i++) {
            // A call that has thrown or hangs has no outcome yet.
            MemoryCall call = callsSoFar.get(i);
            java.add(call.statement(i < outcomes.size() ? outcomes.get(i) : call.runOn(specification.copy())));
        }
        if (check != null) {
            java.add(check);
        }
        java.add(java.removeLast() + " // " + finding.replaceAll("\\R", " "));
        return new Mismatch(problem, callsSoFar, java);
    }

    /** The frames of those PTEs of an aligned block that have the contiguous bit. */
    record Block(List<OptionalInt> frames) {
        static Block read(Memory memory, int pid, int first) {
            OptionalInt[] frames = new OptionalInt[memory.contPtes()];
            int pagesLeft = memory.limits().pages() - first;
            Arrays.setAll(frames, i -> i < pagesLeft ? memory.contiguousFrame(pid, first + i) : OptionalInt.empty());
            return new Block(Arrays.asList(frames));
        }

        boolean isWhole() {
            OptionalInt head = frames.getFirst();
            for (int i = 1; i < frames.size(); i++) {
                if (!frames.get(i).equals(head.isEmpty() ? head : OptionalInt.of(head.getAsInt() + i))) {
                    return false;
                }
            }
            return head.orElse(0) % frames.size() == 0;
        }

        @Override
        public String toString() {
            return "the frames "
                    + frames.stream()
                            .map(frame -> frame.isPresent() ? String.valueOf(frame.getAsInt()) : "-")
                            .toList();
        }
    }

    /** The implementation is wrong in or after the last of these calls. */
    static final class Mismatch extends AssertionError {
        private static final long serialVersionUID = 1;

        /** Names no argument or result, so it stays the same while the calls shrink. */
        final String problem;

        final transient List<MemoryCall> calls;
        final transient List<String> statements;

        private Mismatch(String problem, List<MemoryCall> calls, List<String> statements) {
            super(problem);
            this.problem = problem;
            this.calls = calls;
            this.statements = statements;
        }
    }
}
