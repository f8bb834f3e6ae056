package dev.pagetwin.checker.memory;

import dev.pagetwin.checker.memory.MemoryCall.Access;
import dev.pagetwin.checker.memory.MemoryCall.Exit;
import dev.pagetwin.checker.memory.MemoryCall.Fork;
import dev.pagetwin.checker.memory.MemoryCall.Ldg;
import dev.pagetwin.checker.memory.MemoryCall.Load;
import dev.pagetwin.checker.memory.MemoryCall.Mmap;
import dev.pagetwin.checker.memory.MemoryCall.Mprotect;
import dev.pagetwin.checker.memory.MemoryCall.Mremap;
import dev.pagetwin.checker.memory.MemoryCall.Munmap;
import dev.pagetwin.checker.memory.MemoryCall.OnRange;
import dev.pagetwin.checker.memory.MemoryCall.PageOut;
import dev.pagetwin.checker.memory.MemoryCall.Pattern;
import dev.pagetwin.checker.memory.MemoryCall.Pointer;
import dev.pagetwin.checker.memory.MemoryCall.Range;
import dev.pagetwin.checker.memory.MemoryCall.Read;
import dev.pagetwin.checker.memory.MemoryCall.Stg;
import dev.pagetwin.checker.memory.MemoryCall.Store;
import dev.pagetwin.checker.memory.MemoryCall.Unit;
import dev.pagetwin.checker.memory.MemoryCall.Write;
import dev.pagetwin.checker.memory.MemoryMismatch.Evidence;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.ExtendedMemory.MapFlag;
import dev.pagetwin.spec.memory.LinuxErrors.Oddity;
import dev.pagetwin.spec.memory.Memory;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.LongUnaryOperator;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** The candidates of {@link CallShrinker}. None has a feature that the calls did not have. */
final class CallEdits {
    /** Fewer calls come first, and then smaller arguments. */
    static final Comparator<List<MemoryCall>> SIMPLICITY = Comparator.<List<MemoryCall>>comparingInt(List::size)
            .thenComparingLong(
                    calls -> calls.stream().mapToLong(CallEdits::weightOf).sum());

    /** Pairs are dropped only from so few calls. */
    private static final int CALLS_FOR_PAIRS = 16;

    private CallEdits() {}

    private static long weightOf(MemoryCall call) {
        long weight = placesOf(call).map(Math::abs).sum()
                + pidsOf(call).map(Math::abs).asLongStream().sum();
        if (call instanceof Access access) {
            weight += access.pointer().offset()
                    + access.pointer().tag()
                    + Long.bitCount(access.pointer().highBits());
        }
        if (call instanceof OnRange onRange && onRange.range().oddity() != Oddity.NONE) {
            weight++;
        }
        return weight
                + switch (call) {
                    case Mmap mmap ->
                        2L * mmap.range().pages()
                                + weightOf(mmap.prot(), mmap.tagged())
                                + mmap.flags().size();
                    case Mprotect(Range range, Prot prot, boolean tagged) ->
                        2L * range.pages() + weightOf(prot, tagged);
                    case Mremap mremap ->
                        2L * mremap.range().pages() + 2L * mremap.newPages() + (mremap.mayMove() ? 1 : 0);
                    case OnRange onRange -> 2L * onRange.range().pages();
                    case Store store -> store.value() == 1 ? 0 : 1;
                    // More than any offset and tag, so that a single access is simpler.
                    case Read read -> 2L * Memory.PAGE + 32L * read.length();
                    case Write write -> 2L * Memory.PAGE + 32L * write.length();
                    default -> 0;
                };
    }

    private static int weightOf(Prot prot, boolean tagged) {
        return Prot.RW.ordinal() - prot.ordinal() + (tagged ? 1 : 0);
    }

    static long costOf(List<MemoryCall> calls, MemoryTraits traits) {
        long cost = calls.size();
        for (MemoryCall call : calls) {
            if (call instanceof OnRange onRange
                    && onRange.range().end() <= traits.limits().pages()) {
                cost += Math.max(0, onRange.range().pages() / 16);
            }
        }
        return cost;
    }

    /** The first wrong byte or tag of a range, in place of all. */
    static Stream<List<MemoryCall>> singleReads(MemoryMismatch failure) {
        List<MemoryCall> calls = failure.calls();
        if (calls.getLast() instanceof Read read
                && failure.evidence()
                        instanceof Evidence.WrongAnswer(Answer.Contents(ByteBuffer found), List<Answer> right)
                && right.getFirst() instanceof Answer.Contents(ByteBuffer expected)) {
            Pointer pointer = read.pointer().plus((long) expected.mismatch(found) * read.unit().bytes);
            return Stream.of(
                            read.unit() == Unit.BYTE ? new Load(pointer) : new Ldg(pointer),
                            new Read(read.unit(), pointer, 1))
                    .map(single -> with(calls, calls.size() - 1, single));
        }
        return Stream.of();
    }

    /** Large steps that often work, and save many small ones: no earlier accesses, and no pages between the edges. */
    static Stream<List<MemoryCall>> shortcuts(List<MemoryCall> calls) {
        List<MemoryCall> earlier = calls.subList(0, calls.size() - 1);
        long[] edges = sortedEdgesOf(calls);
        LongUnaryOperator rank =
                page -> page < 0 || page >= Integer.MAX_VALUE ? page : Arrays.binarySearch(edges, page);
        return Stream.of(
                Stream.concat(earlier.stream().filter(call -> !(call instanceof Access)), Stream.of(calls.getLast()))
                        .toList(),
                calls.stream().map(call -> mapPages(call, rank)).toList());
    }

    private static long[] sortedEdgesOf(List<MemoryCall> calls) {
        return LongStream.concat(LongStream.of(0), calls.stream().flatMapToLong(CallEdits::edgesOf))
                .filter(edge -> edge >= 0 && edge < Integer.MAX_VALUE)
                .distinct()
                .sorted()
                .toArray();
    }

    /** Changes that must be made in all calls at once: no tags, equal values, lower process numbers and offsets. */
    static Stream<List<MemoryCall>> plainerThroughout(List<MemoryCall> calls) {
        List<UnaryOperator<MemoryCall>> changes = new ArrayList<>();
        changes.add(CallEdits::untagged);
        changes.add(call -> call instanceof Store store ? new Store(store.pointer(), 1) : call);
        changes.add(call -> call.mapPointer(p -> p.withTag(Math.min(1, p.tag()))));
        changes.add(call -> call.mapPointer(p -> p.plus(-p.offset())));
        List<Integer> pids = Stream.concat(
                        Stream.of(0),
                        calls.stream().flatMap(call -> pidsOf(call).boxed()))
                .filter(pid -> pid >= 0)
                .distinct()
                .sorted()
                .toList();
        changes.add(call -> call.mapPids(pid -> pid < 0 ? pid : pids.indexOf(pid)));
        return changes.stream().map(change -> calls.stream().map(change).toList());
    }

    private static MemoryCall untagged(MemoryCall call) {
        return switch (call) {
            case Mmap mmap -> mmap.with(mmap.prot(), /* isTagged= */ false);
            case Mprotect mprotect -> new Mprotect(mprotect.range(), mprotect.prot(), /* tagged= */ false);
            case Stg stg -> new Store(stg.pointer().withTag(0), 1);
            case Ldg ldg -> new Load(ldg.pointer().withTag(0));
            default -> call.mapPointer(pointer -> pointer.withTag(0));
        };
    }

    /** Drops a call that others depend on, and makes up for it in those. */
    static Stream<List<MemoryCall>> bypassing(List<MemoryCall> calls, int index) {
        UnaryOperator<MemoryCall> same = UnaryOperator.identity();
        return switch (calls.get(index)) {
            case Fork(int parent, int child) ->
                Stream.of(
                        without(calls, index, same, call -> call.mapPids(pid -> pid == child ? parent : pid)),
                        without(calls, index, call -> call.mapPids(pid -> pid == parent ? child : pid), same));
            case Mremap mremap -> {
                long distance = (long) mremap.to() - mremap.range().page();
                UnaryOperator<MemoryCall> grow =
                        call -> call instanceof Mmap mmap ? covering(mmap, mremap.target()) : call;
                UnaryOperator<MemoryCall> moveEarly = call -> mapPages(call, page -> page + distance);
                UnaryOperator<MemoryCall> moveBack = call -> placesOf(call).anyMatch(mremap.target()::contains)
                        ? mapPages(call, page -> page - distance)
                        : call;
                yield Stream.of(
                        without(calls, index, call -> grow.apply(moveEarly.apply(call)), same),
                        without(calls, index, same, moveBack),
                        without(calls, index, grow, same));
            }
            case Mprotect mprotect ->
                Stream.of(
                        without(
                                calls,
                                index,
                                call -> call instanceof Mmap mmap
                                        ? mmap.with(mprotect.prot(), mmap.tagged() || mprotect.tagged())
                                        : call,
                                same),
                        without(
                                calls,
                                index,
                                call -> call instanceof Mmap mmap
                                        ? mmap.with(mmap.prot(), mmap.tagged() || mprotect.tagged())
                                        : call,
                                same));
            case Mmap dropped -> {
                UnaryOperator<MemoryCall> grow =
                        call -> call instanceof Mmap mmap ? covering(mmap, dropped.range()) : call;
                yield Stream.of(without(calls, index, grow, same));
            }
            default -> Stream.of();
        };
    }

    private static Mmap covering(Mmap mmap, Range other) {
        int first = Math.min(mmap.range().page(), other.page());
        long pages = Math.max(mmap.range().end(), other.end()) - first;
        // Ranges that are far apart would give a vast one.
        boolean isNear = pages <= 64L + mmap.range().pages() + other.pages() && pages < Integer.MAX_VALUE / 2;
        return isNear ? new Mmap(mmap.range().at(first, (int) pages), mmap.prot(), mmap.tagged(), mmap.flags()) : mmap;
    }

    /** Takes so many pages out of the address space, below a page that a call names. Ranges across them get shorter. */
    static Stream<List<MemoryCall>> fewerPages(List<MemoryCall> calls, int count) {
        long[] edges = sortedEdgesOf(calls);
        return IntStream.range(1, edges.length)
                .filter(i -> edges[i] - edges[i - 1] >= count)
                .mapToObj(i -> {
                    LongUnaryOperator cut = page -> page >= edges[i] ? page - count : page;
                    return calls.stream().map(call -> mapPages(call, cut)).toList();
                });
    }

    /** Cuts so many pages, bytes or tags off either end of a call's range. */
    static Stream<MemoryCall> shorter(MemoryCall call, int cut) {
        return IntStream.of(0, cut).boxed().flatMap(skipped -> {
            // The largest int is an invalid length, whose half may be a valid and vast one.
            UnaryOperator<Range> trim = range -> range.pages() > cut && range.pages() < Integer.MAX_VALUE
                    ? range.at(range.page() + skipped, range.pages() - cut)
                    : range;
            MemoryCall trimmed = call.map(trim, UnaryOperator.identity());
            return switch (call) {
                case Mremap mremap ->
                    Stream.of(
                            trimmed,
                            mremap.with(trim.apply(mremap.range()), mremap.target()),
                            mremap.with(mremap.range(), trim.apply(mremap.target())));
                case Read(Unit unit, Pointer pointer, int length)
                when length > cut -> Stream.of(new Read(unit, pointer.plus((long) skipped * unit.bytes), length - cut));
                case Write(Unit unit, Pointer pointer, int length, Pattern pattern)
                when length > cut ->
                    Stream.of(new Write(unit, pointer.plus((long) skipped * unit.bytes), length - cut, pattern));
                default -> Stream.of(trimmed);
            };
        });
    }

    static Stream<MemoryCall> plainer(MemoryCall call) {
        return Stream.concat(
                Stream.of(call.map(range -> range.with(Oddity.NONE), pointer -> pointer)), plainerArguments(call));
    }

    private static Stream<MemoryCall> plainerArguments(MemoryCall call) {
        return switch (call) {
            case Mmap mmap ->
                Stream.concat(
                        Stream.of(
                                mmap.with(Prot.RW, mmap.tagged()),
                                mmap.with(Prot.RO, mmap.tagged()),
                                untagged(mmap),
                                new Mmap(mmap.range(), mmap.prot(), mmap.tagged())),
                        Stream.of(MapFlag.values())
                                .filter(mmap.flags()::contains)
                                .map(flag -> new Mmap(mmap.range(), mmap.prot(), mmap.tagged(), Set.of(flag))));
            case Mremap(Range range, int to, int newPages, boolean mayMove)
            when mayMove -> Stream.of(new Mremap(range, range.page(), newPages), new Mremap(range, to, newPages));
            case Mprotect mprotect ->
                Stream.of(
                        new Mprotect(mprotect.range(), Prot.RW, mprotect.tagged()),
                        new Mprotect(mprotect.range(), Prot.RO, mprotect.tagged()),
                        untagged(mprotect));
            case Store(Pointer pointer, int value) ->
                Stream.of(new Store(pointer, 1), new Store(pointer.withHighBits(0), value));
            case Read(Unit unit, Pointer pointer, int _) ->
                Stream.of(unit == Unit.BYTE ? new Load(pointer) : new Ldg(pointer));
            case Write(Unit unit, Pointer pointer, int _, Pattern pattern) -> {
                int value = pattern.values(1)[0];
                yield Stream.of(unit == Unit.BYTE ? new Store(pointer, value) : new Stg(pointer.withTag(value & 15)));
            }
            default -> Stream.of(call.mapPointer(pointer -> pointer.withHighBits(0)));
        };
    }

    /** Some calls undo each other, such as swapoff and swapon. */
    static Stream<List<MemoryCall>> withoutPairs(List<MemoryCall> calls) {
        int size = calls.size() <= CALLS_FOR_PAIRS ? calls.size() - 1 : 0;
        return IntStream.range(0, size)
                .boxed()
                .flatMap(second -> IntStream.range(0, second).mapToObj(first -> {
                    List<MemoryCall> rest = new ArrayList<>(calls);
                    rest.remove((int) second);
                    rest.remove(first);
                    return rest;
                }));
    }

    /** The calls with pageOuts: of each page after its access, or of all pages before one call. */
    static List<Chain> withPageOuts(List<MemoryCall> calls) {
        List<Chain> chains = new ArrayList<>();
        chains.add(_ -> calls.stream()
                .flatMap(call -> call instanceof Access access
                        ? Stream.of(
                                call,
                                new PageOut(new Range(
                                        access.pointer().pid(), access.pointer().page(), 1)))
                        : Stream.of(call))
                .toList());
        for (int index = calls.size() - 1; index > 0; index--) {
            int at = index;
            // Within a run of like calls, one place is as good as another.
            if (at == calls.size() - 1
                    || calls.get(at).getClass() != calls.get(at - 1).getClass()) {
                chains.add(traits -> pagingOutAllBefore(at, calls, traits));
            }
        }
        return chains;
    }

    private static List<MemoryCall> pagingOutAllBefore(int index, List<MemoryCall> calls, MemoryTraits traits) {
        ChainDraft draft = new ChainDraft(traits);
        calls.subList(0, index).forEach(draft::add);
        List<MemoryCall> longer = new ArrayList<>(calls);
        for (int pid : draft.model.pids()) {
            Set<Integer> mapped = draft.pagesOf(pid).keySet();
            for (int first : mapped) {
                int pages = 0;
                while (!mapped.contains(first - 1) && mapped.contains(first + pages)) {
                    pages++;
                }
                if (pages > 0) {
                    longer.add(index, new PageOut(new Range(pid, first, pages)));
                }
            }
        }
        return longer;
    }

    /** The first calls, and then a look at each page that one of all the calls names, in each process. */
    static List<MemoryCall> lookingAfter(int count, List<MemoryCall> calls, MemoryTraits traits) {
        ChainDraft draft = new ChainDraft(traits);
        calls.subList(0, count).forEach(draft::add);
        List<Pointer> pages = draft.model.pids().stream()
                .flatMap(pid -> calls.stream()
                        .flatMapToLong(CallEdits::edgesOf)
                        .flatMap(edge -> LongStream.of(edge - 1, edge))
                        .filter(page -> page >= 0 && page < traits.limits().pages())
                        .distinct()
                        .sorted()
                        .mapToObj(page -> new Pointer(pid, (int) page, 0)))
                .toList();
        for (Unit unit : Unit.values()) {
            pages.forEach(page -> draft.add(new Read(unit, page, unit.inAPage())));
        }
        pages.forEach(draft::probe);
        return draft.calls();
    }

    static boolean hasTags(List<MemoryCall> calls) {
        return calls.stream().anyMatch(call -> !untagged(call).equals(call));
    }

    static List<MemoryCall> withMatchingTags(List<MemoryCall> calls, MemoryTraits traits) {
        ChainDraft draft = new ChainDraft(traits);
        List<MemoryCall> matching = new ArrayList<>();
        for (MemoryCall call : calls) {
            matching.add(call instanceof Load || call instanceof Store ? call.mapPointer(draft::matching) : call);
            draft.add(matching.getLast());
        }
        return matching;
    }

    /** Before that call, its caller stores a tag in its first tagged page, at the offset that the last call uses. */
    static List<MemoryCall> taggingBefore(int index, List<MemoryCall> calls, MemoryTraits traits) {
        ChainDraft draft = new ChainDraft(traits);
        calls.subList(0, index).forEach(draft::add);
        int pid = calls.get(index).caller();
        int offset = calls.getLast() instanceof Access last ? last.pointer().offset() : 0;
        List<MemoryCall> tagging = new ArrayList<>(calls);
        draft.pagesOf(pid).entrySet().stream()
                .filter(entry -> entry.getValue().tagged())
                .findFirst()
                .ifPresent(entry -> tagging.add(index, new Stg(new Pointer(pid, entry.getKey(), offset).withTag(1))));
        return withMatchingTags(tagging, traits);
    }

    static List<MemoryCall> unmappingAll(List<MemoryCall> calls, MemoryTraits traits) {
        ChainDraft draft = new ChainDraft(traits);
        calls.reversed().stream()
                .dropWhile(call -> call instanceof Munmap)
                .toList()
                .reversed()
                .forEach(draft::add);
        return draft.unmapAll();
    }

    static List<MemoryCall> with(List<MemoryCall> calls, int index, MemoryCall replacement) {
        List<MemoryCall> changed = new ArrayList<>(calls);
        changed.set(index, replacement);
        return changed;
    }

    private static List<MemoryCall> without(
            List<MemoryCall> calls, int index, UnaryOperator<MemoryCall> earlier, UnaryOperator<MemoryCall> later) {
        return Stream.concat(
                        calls.subList(0, index).stream().map(earlier),
                        calls.subList(index + 1, calls.size()).stream().map(later))
                .toList();
    }

    /** Maps both ends of each range. A length that is far beyond any valid one stays. */
    private static MemoryCall mapPages(MemoryCall call, LongUnaryOperator change) {
        if (!(call instanceof OnRange || call instanceof Access)) {
            return call;
        }
        return call.map(
                range -> {
                    long first = change.applyAsLong(range.page());
                    boolean isExtreme = range.pages() < 1 || range.pages() == Integer.MAX_VALUE;
                    long pages = isExtreme ? range.pages() : change.applyAsLong(range.end()) - first;
                    return range.at((int) first, (int) pages);
                },
                pointer -> pointer.plus((change.applyAsLong(pointer.page()) - pointer.page()) * Memory.PAGE));
    }

    private static LongStream placesOf(MemoryCall call) {
        return switch (call) {
            case Mremap mremap -> LongStream.of(mremap.range().page(), mremap.to());
            case OnRange onRange -> LongStream.of(onRange.range().page());
            case Access access -> LongStream.of(access.pointer().page());
            default -> LongStream.of();
        };
    }

    private static LongStream edgesOf(MemoryCall call) {
        LongStream ends = switch (call) {
            case Mremap mremap ->
                LongStream.of(mremap.range().end(), mremap.target().end());
            case OnRange onRange -> LongStream.of(onRange.range().end());
            default -> LongStream.of();
        };
        return LongStream.concat(placesOf(call), ends);
    }

    private static IntStream pidsOf(MemoryCall call) {
        return switch (call) {
            case OnRange onRange -> IntStream.of(onRange.range().pid());
            case Access access -> IntStream.of(access.pointer().pid());
            case Fork(int pid, int child) -> IntStream.of(pid, child);
            case Exit(int pid) -> IntStream.of(pid);
            default -> IntStream.of();
        };
    }
}
