package dev.pagetwin.checker.memory;

import static dev.pagetwin.spec.memory.Memory.GRANULE;
import static dev.pagetwin.spec.memory.Memory.PAGE;

import dev.pagetwin.checker.memory.MemoryCall.Ldg;
import dev.pagetwin.checker.memory.MemoryCall.Load;
import dev.pagetwin.checker.memory.MemoryCall.Mmap;
import dev.pagetwin.checker.memory.MemoryCall.Mprotect;
import dev.pagetwin.checker.memory.MemoryCall.Mremap;
import dev.pagetwin.checker.memory.MemoryCall.Munmap;
import dev.pagetwin.checker.memory.MemoryCall.Pointer;
import dev.pagetwin.checker.memory.MemoryCall.Range;
import dev.pagetwin.checker.memory.MemoryCall.Read;
import dev.pagetwin.checker.memory.MemoryCall.Stg;
import dev.pagetwin.checker.memory.MemoryCall.Store;
import dev.pagetwin.checker.memory.MemoryCall.Unit;
import dev.pagetwin.checker.memory.MemoryCall.Write;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.Memory.Limits;
import dev.pagetwin.spec.memory.MemorySpecification;
import dev.pagetwin.spec.memory.MemorySpecification.Page;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The calls of a chain so far, and the state that they lead to in the specification. That state only aims the next
 * calls. An implementation may be in another, since it may run out of memory or follow Linux.
 */
final class ChainDraft {
    final MemoryTraits traits;
    final Limits limits;
    final MemorySpecification model;

    private final List<MemoryCall> calls = new ArrayList<>();
    private final Set<String> history = new HashSet<>();

    /** All that may be mapped, whatever the answers were. */
    private final List<Range> targets = new ArrayList<>();

    ChainDraft(MemoryTraits traits) {
        this.traits = traits;
        limits = traits.limits();
        model = new MemorySpecification(limits);
    }

    /** Leaves out what the implementation lacks, or is to be spared. Returns whether the specification accepts it. */
    boolean add(MemoryCall call) {
        if (!traits.allows(call) || AllowedStates.isUnspecified(call, model)) {
            return false;
        }
        boolean hasTags = traits.has(Ability.TAGS);
        return switch (call) {
            case Mmap mmap -> append(mmap.with(mmap.prot(), mmap.tagged() && hasTags));
            case Mprotect(Range range, Prot prot, boolean tagged) ->
                append(new Mprotect(range, prot, tagged && hasTags));
            case Read read when traits.inheritedRanges().contains(read.name()) -> readSingly(read);
            case Write write when traits.inheritedRanges().contains(write.name()) -> writeSingly(write, 1);
            default -> append(hasTags ? call : call.mapPointer(pointer -> pointer.withTag(0)));
        };
    }

    private boolean append(MemoryCall call) {
        if (!traits.avoided().isEmpty()) {
            if (Trigger.isAny(traits.avoided(), call, model, history)) {
                return false;
            }
            Trigger.addToHistory(call, model, history);
        }
        calls.add(call);
        switch (call) {
            case Mmap mmap -> targets.add(mmap.range());
            case Mremap mremap -> {
                targets.add(mremap.target());
                if (mremap.mayMove()) {
                    targets.add(mremap.range().at(mremap.range().page(), mremap.newPages()));
                }
            }
            default -> {}
        }
        // Nobody asks what a read gives, and it changes nothing.
        return call instanceof Load
                || call instanceof Ldg
                || call instanceof Read
                || !(call.answerOf(model) instanceof Answer.Refusal);
    }

    private boolean readSingly(Read read) {
        for (int i = 0; i < read.length(); i++) {
            Pointer pointer = read.pointer().plus((long) i * read.unit().bytes);
            add(read.unit() == Unit.BYTE ? new Load(matching(pointer)) : new Ldg(pointer));
        }
        return true;
    }

    /** @param step 1 or -1. A store that harms a neighbour goes unseen if that one is written next */
    boolean writeSingly(Write write, int step) {
        if (!traits.allows(write)) {
            return false;
        }
        byte[] values = write.pattern().values(write.length());
        for (int i = step > 0 ? 0 : values.length - 1; i >= 0 && i < values.length; i += step) {
            Pointer pointer = write.pointer().plus((long) i * write.unit().bytes);
            calls.add(
                    write.unit() == Unit.BYTE
                            ? new Store(matching(pointer), values[i])
                            : new Stg(pointer.withTag(values[i] & 15)));
        }
        return write.answerOf(model).equals(Answer.DONE);
    }

    /** The pointer with the tag of its granule. */
    Pointer matching(Pointer pointer) {
        return pointer.withTag(pageAt(pointer) instanceof Page page ? page.tagAt(pointer.offset()) : 0);
    }

    @Nullable
    Page pageAt(Pointer pointer) {
        return model.exists(pointer.pid()) ? pagesOf(pointer.pid()).get(pointer.page()) : null;
    }

    NavigableMap<Integer, Page> pagesOf(int pid) {
        return model.pagesOf(pid);
    }

    void store(Pointer pointer, int value) {
        add(new Store(matching(pointer), value));
    }

    /** Reads a byte and its tag. */
    void look(Pointer pointer) {
        if (pageAt(pointer) instanceof Page page && page.prot().readable()) {
            add(new Ldg(pointer));
        }
        add(new Load(matching(pointer)));
    }

    /** Reads each byte and tag that is not 0, or the whole page where that is cheap. */
    void lookAtContents(int pid, int number, Page page) {
        Pointer start = new Pointer(pid, number, 0);
        if (traits.copiesRanges()) {
            add(new Read(Unit.TAG, start, PAGE / GRANULE));
            add(new Read(Unit.BYTE, start, PAGE));
        } else if (!page.isZero()) {
            for (int offset = 0; offset < PAGE; offset += GRANULE) {
                if (page.tagAt(offset) != 0) {
                    add(new Ldg(start.plus(offset)));
                }
                boolean hasData = (page.bytes().getLong(offset) | page.bytes().getLong(offset + Long.BYTES)) != 0;
                for (int i = offset; hasData && i < offset + GRANULE; i++) {
                    if (page.bytes().get(i) != 0) {
                        add(new Load(matching(start.plus(i))));
                    }
                }
            }
        }
    }

    /** Shows how a page is mapped: tries a store of what it holds, and a load through a wrong tag. */
    void probe(Pointer pointer) {
        store(pointer, pageAt(pointer) instanceof Page page ? page.bytes().get(pointer.offset()) : 1);
        add(new Load(pointer.withTag(matching(pointer).tag() ^ 1)));
    }

    /** The pages on both sides of both ends of a range. */
    static List<Integer> edgesOf(Range range) {
        return Stream.of(range.page() - 1L, (long) range.page(), range.end() - 1, range.end())
                .filter(page -> page >= 0 && page <= Integer.MAX_VALUE)
                .distinct()
                .map(Math::toIntExact)
                .toList();
    }

    List<MemoryCall> calls() {
        return calls;
    }

    /** Ends the chain. Once all is unmapped, a leak shows. */
    List<MemoryCall> unmapAll() {
        List<Range> hulls = new ArrayList<>();
        targets.removeIf(range -> range.page() < 0 || range.pages() < 1 || range.end() > limits.pages());
        targets.sort(Comparator.comparingInt(Range::page));
        for (Range range : targets) {
            if (hulls.isEmpty() || hulls.getLast().end() < range.page()) {
                hulls.add(new Range(0, range.page(), range.pages()));
            } else if (hulls.getLast().end() < range.end()) {
                int first = hulls.removeLast().page();
                hulls.add(new Range(0, first, range.page() - first + range.pages()));
            }
        }
        for (int pid : model.pids()) {
            hulls.forEach(hull -> calls.add(new Munmap(hull.in(pid))));
        }
        return calls;
    }
}
