package dev.pagetwin.checker.memory;

import static dev.pagetwin.checker.memory.Arguments.between;
import static dev.pagetwin.checker.memory.Arguments.bytes;
import static dev.pagetwin.checker.memory.Arguments.offsets;
import static dev.pagetwin.checker.memory.Arguments.oneIn;
import static dev.pagetwin.checker.memory.Arguments.patterns;
import static dev.pagetwin.checker.memory.Arguments.picks;
import static dev.pagetwin.checker.memory.Arguments.places;
import static dev.pagetwin.checker.memory.Arguments.prots;
import static dev.pagetwin.checker.memory.Arguments.tagged;
import static dev.pagetwin.checker.memory.Arguments.tags;
import static dev.pagetwin.checker.memory.Arguments.weighted;
import static net.jqwik.api.Arbitraries.just;
import static net.jqwik.api.Arbitraries.of;
import static net.jqwik.api.Combinators.combine;

import dev.pagetwin.checker.memory.Arguments.Pick;
import dev.pagetwin.checker.memory.MemoryCall.Access;
import dev.pagetwin.checker.memory.MemoryCall.Advise;
import dev.pagetwin.checker.memory.MemoryCall.DontNeed;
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
import dev.pagetwin.checker.memory.MemoryCall.Swapoff;
import dev.pagetwin.checker.memory.MemoryCall.Swapon;
import dev.pagetwin.checker.memory.MemoryCall.Unit;
import dev.pagetwin.checker.memory.MemoryCall.Write;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.ExtendedMemory.ForkAdvice;
import dev.pagetwin.spec.memory.ExtendedMemory.MapFlag;
import dev.pagetwin.spec.memory.LinuxErrors.Oddity;
import dev.pagetwin.spec.memory.Memory.Limits;
import dev.pagetwin.spec.memory.MemorySpecification.Page;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Tuple;

/**
 * Chains of random actions on a few pages. Most aim at live processes and mapped pages, and some have a bad argument.
 * jqwik draws each argument before the state is known, as a {@link Pick} or as a function of the {@link Scene}.
 */
final class SmallChains {
    private static final int ACTIONS = 40;

    /** After so many actions, an {@code ExtendedMemory} gets one of its own. */
    private static final int EXTENSION_PERIOD = 4;

    /** These chains do not try to fill a RAM of more pages. */
    private static final int SMALL_RAM = 256;

    /** The bytes or tags on each side of a range that is written: as many as a wide register has. */
    private static final int MARGIN = 32;

    private interface Action extends Consumer<Scene> {}

    private interface Aim<T> extends Function<Scene, T> {}

    /**
     * A chain that is being written. Its calls meet, because most keep to a window, three children and a few offsets.
     *
     * @param firstChild the children have this number and the next two
     */
    private record Scene(ChainDraft draft, Range window, int firstChild, List<Integer> offsets) {
        int livePid(Pick pick) {
            return pick.from(draft.model.pids());
        }
    }

    private SmallChains() {}

    /** Chains in a window of up to six pages, where calls meet most often. */
    static Arbitrary<Chain> narrow() {
        return inWindowsOf(of(1, 2, 2, 3, 4, 6).map(pages -> _ -> pages));
    }

    /** Chains in a window of a few blocks, and of more pages than a small RAM. */
    static Arbitrary<Chain> wide() {
        return inWindowsOf(just(traits -> {
            long ram = traits.limits().ram();
            return Math.clamp(Math.max(4L * traits.block(), ram <= SMALL_RAM ? ram * 3 / 2 : 0), 1, 1 << 16);
        }));
    }

    private static Arbitrary<Chain> inWindowsOf(Arbitrary<Function<MemoryTraits, Integer>> sizes) {
        Arbitrary<List<Integer>> offsets = offsets().list().ofSize(2);
        return combine(
                        sizes,
                        places(),
                        firstChildren(),
                        offsets,
                        fillsWith(Set.of()),
                        actions().list().ofSize(ACTIONS),
                        extensions().list().ofSize(ACTIONS / EXTENSION_PERIOD))
                .as((size, place, firstChild, hotOffsets, opening, actions, extensions) -> traits -> {
                    int pages = Math.min(size.apply(traits), traits.limits().pages());
                    Range window = new Range(0, place.firstPage(traits, pages), pages);
                    Scene scene =
                            new Scene(new ChainDraft(traits), window, firstChild.apply(traits.limits()), hotOffsets);
                    opening.accept(scene);
                    for (int i = 0; i < ACTIONS; i++) {
                        if (i % EXTENSION_PERIOD == 0 && (traits.isExtended() || traits.isKernel())) {
                            extensions.get(i / EXTENSION_PERIOD).accept(scene);
                        }
                        actions.get(i).accept(scene);
                    }
                    readBack(scene);
                    return scene.draft.unmapAll();
                });
    }

    private static Arbitrary<Function<Limits, Integer>> firstChildren() {
        return weighted(
                Tuple.of(6, just(_ -> 1)),
                Tuple.of(1, just(limits -> Math.max(1, limits.processes() - 3))),
                Tuple.of(
                        1,
                        between(2, 16)
                                .map(power -> limits ->
                                        Math.clamp((1 << power) - 1, 1, Math.max(1, limits.processes() - 3)))));
    }

    private static Arbitrary<Action> actions() {
        return weighted(
                Tuple.of(20, combine(systemCalls(), oneIn(3)).as(SmallChains::callAndLook)),
                Tuple.of(
                        4,
                        combine(accesses(), bytes())
                                .as((access, value) -> access.each((draft, pointer) ->
                                        draft.add(new Store(pointer, value == 0 ? 0 : value + pointer.page() % 16))))),
                Tuple.of(2, accesses().map(access -> access.each((draft, pointer) -> draft.add(new Load(pointer))))),
                Tuple.of(
                        3,
                        combine(accesses(), tags())
                                .as((access, tag) -> access.each((draft, pointer) -> draft.add(
                                        new Stg(pointer.withTag(tag == 0 ? 0 : tag + pointer.page() & 15)))))),
                Tuple.of(1, accesses().map(access -> access.each((draft, pointer) -> draft.add(new Ldg(pointer))))),
                Tuple.of(2, spans().map(span -> scene -> scene.draft.add(span.apply(scene)))),
                Tuple.of(1, writesAmongNeighbours()),
                Tuple.of(1, rangesAmongNeighbours()),
                Tuple.of(1, fillsWith(Set.of())),
                Tuple.of(2, badCalls().map(call -> scene -> scene.draft.add(call.apply(scene)))));
    }

    // ---- the calls of ExtendedMemory, and a kernel's odd arguments

    private static Arbitrary<Action> extensions() {
        Arbitrary<Aim<MemoryCall>> anyCall = weighted(Tuple.of(2, systemCalls()), Tuple.of(1, extendedCalls()));
        return weighted(
                Tuple.of(5, combine(extendedCalls(), oneIn(3)).as(SmallChains::callAndLook)),
                Tuple.of(1, fillsWith(Set.of(MapFlag.SHARED))),
                Tuple.of(1, sharings()),
                Tuple.of(3, combine(anyCall, picks()).as(SmallChains::callOddly)));
    }

    private static Arbitrary<Aim<MemoryCall>> extendedCalls() {
        Arbitrary<Set<MapFlag>> flags =
                of(List.of(Set.of(MapFlag.SHARED), Set.of(MapFlag.NOREPLACE), Set.of(MapFlag.values())));
        return weighted(
                Tuple.of(
                        3,
                        combine(anyRanges(), prots(), tagged(), flags)
                                .as((range, prot, tagged, chosen) ->
                                        scene -> new Mmap(range.apply(scene), prot, tagged, chosen))),
                Tuple.of(
                        4,
                        combine(ranges(), of(ForkAdvice.class))
                                .as((range, advice) -> scene -> new Advise(range.apply(scene), advice))),
                Tuple.of(3, combine(ranges(), lengths(), oneIn(4), picks()).as(SmallChains::mayMove)));
    }

    /** Two processes map a shared page, each with or without tags. One writes, and the other looks. */
    private static Arbitrary<Action> sharings() {
        return combine(anyRanges(), between(0, 2), oneIn(3), oneIn(2), oneIn(2), tags())
                .as((place, child, isTaggedAtOnce, childWrites, pagesOut, tag) -> scene -> {
                    ChainDraft draft = scene.draft;
                    Range inParent = place.apply(scene);
                    Range inChild = inParent.in(scene.firstChild + child);
                    if (!draft.add(new Mmap(inParent, Prot.RW, isTaggedAtOnce, Set.of(MapFlag.SHARED)))) {
                        return;
                    }
                    draft.add(new Fork(inParent.pid(), inChild.pid()));
                    Range writer = childWrites ? inChild : inParent;
                    Range reader = childWrites ? inParent : inChild;
                    Pointer written = new Pointer(writer.pid(), writer.page(), scene.offsets.getFirst());
                    draft.add(new Mprotect(writer, Prot.RW, /* tagged= */ true));
                    draft.add(new Stg(written.withTag(tag)));
                    draft.store(written, 1 + tag);
                    if (pagesOut) {
                        draft.add(new PageOut(writer));
                    }
                    Pointer read = new Pointer(reader.pid(), reader.page(), written.offset());
                    draft.look(read);
                    draft.add(new Mprotect(reader, Prot.RW, /* tagged= */ true));
                    draft.look(read);
                });
    }

    /** Mostly grows. The place that stands for the kernel's pick lies behind the grown range, or else before it. */
    private static Aim<MemoryCall> mayMove(Aim<Range> source, Aim<Integer> length, boolean mayShrink, Pick pick) {
        return scene -> {
            Range range = source.apply(scene);
            int newPages = length.apply(scene) + (mayShrink ? 0 : range.pages());
            long behind = range.end() + newPages + pick.below(3);
            boolean fits = behind + newPages <= scene.draft.limits.pages();
            return new Mremap(range, fits ? (int) behind : range.page() - newPages, newPages, /* mayMove= */ true);
        };
    }

    private static Action callOddly(Aim<MemoryCall> aim, Pick pick) {
        return scene -> {
            MemoryCall call = aim.apply(scene);
            List<Oddity> oddities = Stream.of(Oddity.values())
                    .filter(oddity -> switch (oddity) {
                        case NONE -> false;
                        case FIRST_BYTE, LAST_BYTE, MISALIGNED -> true;
                        // Linux 6.12 would unmap the target first.
                        case EMPTY -> !(call instanceof Mremap mremap && mremap.isFixed());
                        case MISALIGNED_TARGET -> call instanceof Mremap mremap && mremap.isFixed();
                        case EMPTY_TARGET -> call instanceof Mremap;
                    })
                    .toList();
            if (scene.draft.traits.isKernel()) {
                MemoryCall odd = call.map(range -> range.with(pick.from(oddities)), pointer -> pointer);
                callAndLook(_ -> odd, /* looksAnyway= */ true).accept(scene);
            }
        };
    }

    // ---- system calls

    private static Arbitrary<Aim<MemoryCall>> systemCalls() {
        return weighted(
                Tuple.of(
                        3,
                        combine(anyRanges(), prots(), tagged())
                                .as((range, prot, tagged) -> scene -> new Mmap(range.apply(scene), prot, tagged))),
                Tuple.of(1, ranges().map(range -> scene -> new Munmap(range.apply(scene)))),
                Tuple.of(
                        4,
                        combine(ranges(), prots(), tagged())
                                .as((range, prot, tagged) -> scene -> new Mprotect(range.apply(scene), prot, tagged))),
                Tuple.of(4, mremaps()),
                Tuple.of(2, ranges().map(range -> scene -> new DontNeed(range.apply(scene)))),
                Tuple.of(4, ranges().map(range -> scene -> new PageOut(range.apply(scene)))),
                Tuple.of(
                        3,
                        combine(picks(), between(0, 2))
                                .as((pid, child) -> scene -> new Fork(scene.livePid(pid), scene.firstChild + child))),
                Tuple.of(1, picks().map(pid -> scene -> new Exit(scene.livePid(pid)))),
                Tuple.of(
                        2,
                        oneIn(8).map(isWrong ->
                                scene -> scene.draft.model.swapIsOn() != isWrong ? new Swapoff() : new Swapon())));
    }

    /** A move by a power of two keeps the alignment of smaller blocks, and an odd distance breaks it. */
    private static Arbitrary<Aim<MemoryCall>> mremaps() {
        return combine(ranges(), lengths(), oneIn(2), between(0, 6), picks(), of(1, 1, -1), places())
                .as((source, length, resizes, kind, pick, direction, place) -> scene -> {
                    Range range = source.apply(scene);
                    MemoryTraits traits = scene.draft.traits;
                    int newPages = resizes
                            ? Math.min(length.apply(scene), traits.limits().pages())
                            : range.pages();
                    int to = switch (kind) {
                        case 0, 1 -> range.page();
                        case 2, 3 -> range.page() + direction * (1 << pick.below(traits.greatestPower() + 1));
                        case 4, 5 -> range.page() + direction * (range.pages() - 1 + pick.below(2 * traits.block()));
                        default -> place.firstPage(traits, newPages);
                    };
                    return new Mremap(range, to, newPages);
                });
    }

    /** A refused call may have done a part, as in Linux, and a look tells the judge whether it has. */
    private static Action callAndLook(Aim<MemoryCall> aim, boolean looksAnyway) {
        return scene -> {
            MemoryCall call = aim.apply(scene);
            boolean isAccepted = scene.draft.add(call);
            if (call instanceof OnRange onRange && !(call instanceof PageOut) && (looksAnyway || !isAccepted)) {
                lookAtEdges(scene, onRange.range());
                if (call instanceof Mremap mremap
                        && mremap.to() != mremap.range().page()) {
                    lookAtEdges(scene, mremap.target());
                }
            }
        };
    }

    private static void lookAtEdges(Scene scene, Range range) {
        for (int page : ChainDraft.edgesOf(range)) {
            Pointer pointer = new Pointer(range.pid(), page, scene.offsets.getFirst());
            scene.draft.add(new Load(scene.draft.matching(pointer)));
            // A store that succeeds would end the sharing and the swapping that later actions are to meet.
            if (scene.draft.pageAt(pointer) instanceof Page mapped && mapped.prot() == Prot.RO) {
                scene.draft.probe(pointer);
            }
        }
    }

    /** An ordinary call in which one argument is replaced by an extreme one. */
    private static Arbitrary<Aim<MemoryCall>> badCalls() {
        Arbitrary<Aim<MemoryCall>> singleAccesses = combine(accesses(), between(0, 3))
                .as((access, kind) -> scene -> {
                    Pointer pointer = access.pointers(scene).getFirst();
                    return List.of(new Load(pointer), new Store(pointer, 1), new Ldg(pointer), new Stg(pointer))
                            .get(kind);
                });
        Arbitrary<Aim<MemoryCall>> ordinary =
                weighted(Tuple.of(5, systemCalls()), Tuple.of(3, singleAccesses), Tuple.of(1, spans()));
        return combine(ordinary, between(0, 2), picks(), oneIn(2))
                .as((call, argument, pick, inFirstPlace) ->
                        scene -> spoil(call.apply(scene), scene.draft.limits, argument, pick, inFirstPlace));
    }

    private static MemoryCall spoil(MemoryCall call, Limits limits, int argument, Pick pick, boolean inFirstPlace) {
        int pid = pick.from(List.of(-1, 0, 1, 2, limits.processes() - 1, limits.processes()));
        int page = pick.from(List.of(-1, limits.pages() - 1, limits.pages(), Integer.MAX_VALUE));
        // A valid range of the greatest length would fill the specification's map.
        int pages =
                pick.from(List.of(0, -1, limits.pages() < Integer.MAX_VALUE ? Integer.MAX_VALUE : Integer.MIN_VALUE));
        long highBits = pick.from(List.of(1L << 32, 1L << 43, 1L << 44, 1L << 48, 1L << 55, 9L << 60, 6L << 60));
        return switch (call) {
            case Fork fork -> inFirstPlace ? new Fork(pid, fork.child()) : new Fork(fork.pid(), pid);
            case Mremap mremap
            when !inFirstPlace && argument == 1 -> new Mremap(mremap.range(), page, mremap.newPages());
            case Mremap mremap when !inFirstPlace && argument == 2 -> new Mremap(mremap.range(), mremap.to(), pages);
            case OnRange onRange
            when argument > 0 -> {
                Range good = onRange.range();
                Range bad = argument == 1
                        ? new Range(good.pid(), page, good.pages())
                        : new Range(good.pid(), good.page(), pages);
                yield call instanceof Mremap mremap
                        ? new Mremap(bad, mremap.to(), mremap.newPages())
                        : call.map(_ -> bad, pointer -> pointer);
            }
            case Access _
            when argument == 1 && inFirstPlace ->
                call.mapPointer(pointer -> new Pointer(pointer.pid(), limits.pages(), pointer.offset()));
            case Access _ when argument > 0 -> call.mapPointer(pointer -> pointer.withHighBits(highBits));
            default -> call.mapPids(_ -> pid);
        };
    }

    // ---- accesses

    /** One access to each page of a range. */
    private record Accesses(Aim<Range> range, Aim<Integer> offset, int wrongTagBits) {
        List<Pointer> pointers(Scene scene) {
            Range pages = range.apply(scene);
            return IntStream.range(0, pages.pages())
                    .mapToObj(
                            i -> scene.draft.matching(new Pointer(pages.pid(), pages.page() + i, offset.apply(scene))))
                    .map(pointer -> pointer.withTag(pointer.tag() ^ wrongTagBits))
                    .toList();
        }

        Action each(BiConsumer<ChainDraft, Pointer> access) {
            return scene -> pointers(scene).forEach(pointer -> access.accept(scene.draft, pointer));
        }
    }

    private static Arbitrary<Accesses> accesses() {
        Arbitrary<Aim<Integer>> offsets = weighted(
                Tuple.of(7, picks().map(pick -> scene -> pick.from(scene.offsets))),
                Tuple.of(1, offsets().map(offset -> _ -> offset)));
        Arbitrary<Integer> wrongTagBits =
                weighted(Tuple.of(12, just(0)), Tuple.of(1, of(1, 2, 4, 8)), Tuple.of(1, tags()));
        return combine(ranges(), offsets, wrongTagBits).as(Accesses::new);
    }

    /** Reads or writes a range, which may run into the next page. As single calls it must be short. */
    private static Arbitrary<Aim<MemoryCall>> spans() {
        Arbitrary<Pattern> patterns = weighted(Tuple.of(7, patterns()), Tuple.of(1, just(new Pattern(0, 1))));
        return combine(accesses(), of(Unit.class), oneIn(3), between(0, 3), picks(), patterns)
                .as((access, unit, reads, size, pick, pattern) -> scene -> {
                    Pointer pointer = access.pointers(scene).getFirst();
                    int length = 1 + pick.below(4);
                    if (scene.draft.traits.copiesRanges()) {
                        length = switch (size) {
                            case 0 -> 1 + pick.below(40);
                            case 1 -> 1 + pick.below(3 * unit.inAPage());
                            case 2 -> unit.inAPage() - pointer.offset() / unit.bytes + pick.below(2);
                            default -> (1 + pick.below(2)) * unit.inAPage();
                        };
                        if (size == 3) {
                            pointer = pointer.plus(-pointer.offset());
                        }
                    }
                    return reads ? new Read(unit, pointer, length) : new Write(unit, pointer, length, pattern);
                });
    }

    /** Writes a byte or a tag between two others, and reads all three. */
    private static Arbitrary<Action> writesAmongNeighbours() {
        Arbitrary<Integer> distances =
                weighted(Tuple.of(1, just(1)), Tuple.of(1, between(1, 11).map(power -> 1 << power)));
        return combine(accesses(), of(Unit.class), distances, between(1, 13))
                .as((access, unit, distance, value) -> scene -> {
                    Pointer middle = access.pointers(scene).getFirst();
                    int step = distance * unit.bytes;
                    List<Pointer> pointers = List.of(middle.plus(-step), middle.plus(step), middle);
                    for (int i = 0; i < pointers.size(); i++) {
                        Pointer pointer = scene.draft.matching(pointers.get(i));
                        scene.draft.add(
                                unit == Unit.BYTE
                                        ? new Store(pointer, value + i)
                                        : new Stg(pointer.withTag(value + i)));
                    }
                    pointers.forEach(scene.draft::look);
                });
    }

    /** Writes a range, which may be empty, inside a longer one, and reads both. */
    private static Arbitrary<Action> rangesAmongNeighbours() {
        return combine(accesses(), of(Unit.class), between(0, 20), patterns(), patterns())
                .as((access, unit, length, outer, inner) -> scene -> {
                    Pointer start = access.pointers(scene).getFirst();
                    Write write = new Write(unit, start, length, inner);
                    if (scene.draft.pageAt(start) != null
                            && !scene.draft.traits.inheritedRanges().contains(write.name())) {
                        Pointer before = start.plus(-MARGIN * unit.bytes);
                        scene.draft.add(new Write(unit, before, length + 2 * MARGIN, outer));
                        scene.draft.add(write);
                        scene.draft.add(new Read(unit, start, length));
                        scene.draft.add(new Read(unit, before, length + 2 * MARGIN));
                    }
                });
    }

    /** Maps most of the window and writes to each page, which may bring memory pressure. */
    private static Arbitrary<Action> fillsWith(Set<MapFlag> flags) {
        return combine(picks(), picks(), tagged(), oneIn(2)).as((pid, pick, tagged, writesTags) -> scene -> {
            int skipped = pick.below(1 + scene.window.pages() / 2);
            Range range = new Range(scene.livePid(pid), scene.window.page() + skipped, scene.window.pages() - skipped);
            scene.draft.add(new Mmap(range, Prot.RW, tagged, flags));
            for (int i = 0; i < range.pages(); i++) {
                Pointer pointer = new Pointer(range.pid(), range.page() + i, scene.offsets.getFirst());
                if (tagged && writesTags) {
                    scene.draft.add(new Stg(pointer.withTag(1 + i % 15)));
                }
                scene.draft.store(pointer, 1 + 2 * i);
            }
        });
    }

    /** To read everything after each call would leave nothing in swap. */
    private static void readBack(Scene scene) {
        ChainDraft draft = scene.draft;
        if (!draft.model.swapIsOn()) {
            draft.add(new Swapon());
        }
        for (int pid : draft.model.pids()) {
            new TreeMap<>(draft.pagesOf(pid)).forEach((number, page) -> {
                Pointer pointer = new Pointer(pid, number, scene.offsets.get(number % 2));
                if (!page.prot().readable()) {
                    draft.look(pointer);
                    draft.add(new Mprotect(new Range(pid, number, 1), Prot.RO, /* tagged= */ false));
                }
                draft.lookAtContents(pid, number, page);
                draft.look(pointer);
                if (number % 3 == 0) {
                    draft.probe(pointer);
                }
            });
        }
    }

    // ---- ranges

    /** Mostly a range without holes, which may cross VMAs. Half of them try to begin at a block. */
    private static Arbitrary<Aim<Range>> ranges() {
        Arbitrary<Aim<Range>> mapped = combine(picks(), picks(), oneIn(2), lengths(), oneIn(5), anyRanges())
                .as((pidPick, pagePick, isAligned, length, mayHaveHoles, otherwise) -> scene -> {
                    int pid = scene.livePid(pidPick);
                    Map<Integer, Page> pages = scene.draft.pagesOf(pid);
                    if (pages.isEmpty()) {
                        return otherwise.apply(scene);
                    }
                    int page = pagePick.from(List.copyOf(pages.keySet()));
                    int aligned = page - page % scene.draft.traits.block();
                    int first = isAligned && pages.containsKey(aligned) ? aligned : page;
                    int greatest = Math.min(length.apply(scene), scene.draft.limits.pages() - first);
                    int count = 1;
                    while (count < greatest && (mayHaveHoles || pages.containsKey(first + count))) {
                        count++;
                    }
                    return new Range(pid, first, count);
                });
        return weighted(Tuple.of(11, mapped), Tuple.of(1, anyRanges()));
    }

    private static Arbitrary<Aim<Range>> anyRanges() {
        return combine(picks(), picks(), oneIn(2), lengths()).as((pid, pagePick, isAligned, length) -> scene -> {
            int page = scene.window.page() + pagePick.below(scene.window.pages());
            int first = isAligned ? page - page % scene.draft.traits.block() : page;
            return new Range(
                    scene.livePid(pid), first, Math.min(length.apply(scene), scene.draft.limits.pages() - first));
        });
    }

    private static Arbitrary<Aim<Integer>> lengths() {
        return weighted(
                Tuple.of(4, of(1, 1, 2, 3).map(pages -> _ -> pages)),
                Tuple.of(
                        3,
                        of(1, 1, 2)
                                .map(blocks ->
                                        scene -> Math.min(blocks * scene.draft.traits.block(), scene.window.pages()))),
                Tuple.of(1, picks().map(pick -> scene -> 1 + pick.below(scene.window.pages()))));
    }
}
