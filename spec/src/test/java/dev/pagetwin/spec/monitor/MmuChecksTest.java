package dev.pagetwin.spec.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.monitor.Breach.Shortfall;
import dev.pagetwin.spec.monitor.MmuEvent.Barrier;
import dev.pagetwin.spec.monitor.MmuEvent.Entry;
import dev.pagetwin.spec.monitor.MmuEvent.Filled;
import dev.pagetwin.spec.monitor.MmuEvent.Invalidated;
import dev.pagetwin.spec.monitor.MmuEvent.Returned;
import dev.pagetwin.spec.monitor.MmuEvent.Stored;
import dev.pagetwin.spec.monitor.MmuEvent.TagsFilled;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class MmuChecksTest {
    private static final int ANY = Invalidated.ANY;
    private static final long THREAD = 1;
    private static final long OTHER = 2;
    private static final int BOTH_CPUS = 3;
    private static final Entry PTE = new Entry(7, 512, 1, 16);
    private static final Entry NEIGHBOUR = new Entry(7, 513, 1, 16);
    private static final Entry PMD = new Entry(7, 512, 512, 16);
    private static final Descriptor DIRTY = page(1024, "dirty");
    private static final Descriptor TABLE = Descriptor.ofTable(9);
    private static final Barrier STORES = new Barrier(/* full= */ false, /* local= */ false, 0);
    private static final Barrier FULL = new Barrier(/* full= */ true, /* local= */ false, 0);
    private static final Invalidated FLUSH =
            new Invalidated(7, 512, 513, ANY, /* lastLevel= */ false, /* local= */ false, 0);
    private static final Returned BACK = new Returned(7, THREAD);
    private static final Stored CLEAR = store(PTE, DIRTY, null);
    private static final Stored OTHER_FRAME = store(PTE, null, page(2048, "dirty"));

    private static Descriptor page(long frame, String bits) {
        return new Descriptor(
                frame,
                /* table= */ false,
                bits.contains("cont"),
                bits.contains("tagged"),
                !bits.contains("no-access"),
                bits.contains("exec"),
                bits.contains("dirty") || bits.contains("clean"),
                bits.contains("dirty"),
                bits.contains("software"),
                !bits.contains("old"),
                bits.contains("special"),
                0);
    }

    private static Stored store(Entry entry, Descriptor was, Descriptor now) {
        return new Stored(entry, was, now, /* atomic= */ true, BOTH_CPUS, THREAD);
    }

    private static List<Breach> breaches(MmuEvent... events) {
        return MmuChecks.of(List.of(events), 2, EnumSet.allOf(Exemption.class)).breaches();
    }

    private static List<MmuRule> broken(MmuEvent... events) {
        return breaches(events).stream().map(Breach::rule).toList();
    }

    private static List<Shortfall> shortfalls(MmuEvent... events) {
        return breaches(events).stream().map(Breach::shortfall).toList();
    }

    /** The events pass with the exemption, and only with it. */
    private static void needs(Exemption exemption, MmuRule rule, MmuEvent... events) {
        MmuChecks granted = MmuChecks.of(List.of(events), 2, Set.of(exemption));
        assertThat(granted.breaches()).isEmpty();
        assertThat(granted.exempted(exemption)).isPositive();
        assertThat(MmuChecks.of(List.of(events), 2, EnumSet.complementOf(EnumSet.of(exemption)))
                        .breaches())
                .extracting(Breach::rule)
                .containsExactly(rule);
    }

    @Test
    void aCompleteFlushPassesAndIsCounted() {
        MmuChecks checks = MmuChecks.of(List.of(CLEAR, STORES, FLUSH, FULL, OTHER_FRAME, BACK, BACK), 0, Set.of());
        assertThat(checks.breaches()).isEmpty();
        assertThat(checks.reached(MmuRule.BREAK_BEFORE_MAKE)).isOne();
        assertThat(checks.reached(MmuRule.NO_STALE_TRANSLATION)).isOne();
    }

    @Test
    void aBreachSaysWhatTheClosestFlushLacked() {
        Invalidated otherAsid = new Invalidated(8, 512, 513, ANY, /* lastLevel= */ false, /* local= */ false, 0);
        assertThat(shortfalls(CLEAR, FULL, BACK)).containsExactly(Shortfall.NO_TLBI);
        assertThat(shortfalls(CLEAR, STORES, otherAsid, FULL, BACK)).containsExactly(Shortfall.OTHER_ASID);
        for (long first : List.of(511L, 513L)) {
            Invalidated beside =
                    new Invalidated(ANY, first, first + 1, ANY, /* lastLevel= */ false, /* local= */ false, 0);
            assertThat(shortfalls(CLEAR, STORES, beside, otherAsid, FULL, BACK))
                    .containsExactly(Shortfall.OTHER_ADDRESS);
        }
        assertThat(shortfalls(
                        CLEAR,
                        STORES,
                        new Invalidated(7, 512, 513, 512, /* lastLevel= */ true, /* local= */ false, 0),
                        FULL,
                        BACK))
                .containsExactly(Shortfall.OTHER_LEVEL);
        assertThat(shortfalls(CLEAR, new Barrier(/* full= */ true, /* local= */ false, 1), FLUSH, FULL, BACK))
                .containsExactly(Shortfall.NO_DSB_BEFORE);
        assertThat(shortfalls(CLEAR, FLUSH, FULL, BACK)).containsExactly(Shortfall.NO_DSB_BEFORE);
        assertThat(shortfalls(CLEAR, STORES, FLUSH, STORES, BACK)).containsExactly(Shortfall.NO_DSB_AFTER);
        assertThat(shortfalls(CLEAR, STORES, FLUSH, new Barrier(/* full= */ true, /* local= */ false, 1), BACK))
                .containsExactly(Shortfall.NO_DSB_AFTER);
    }

    @Test
    void aLocalFlushIsEnoughOnlyIfNoOtherCpuHasRunTheProcess() {
        Invalidated local = new Invalidated(7, 512, 513, ANY, /* lastLevel= */ false, /* local= */ true, 0);
        Barrier localBarrier = new Barrier(/* full= */ true, /* local= */ true, 0);
        assertThat(shortfalls(CLEAR, STORES, local, FULL, BACK)).containsExactly(Shortfall.LOCAL_ONLY);
        assertThat(shortfalls(CLEAR, STORES, FLUSH, localBarrier, BACK)).containsExactly(Shortfall.NO_DSB_AFTER);
        assertThat(broken(
                        new Stored(PTE, DIRTY, null, /* atomic= */ true, 1, THREAD),
                        localBarrier,
                        local,
                        localBarrier,
                        BACK))
                .isEmpty();
    }

    @Test
    void aLateFlushByAddressShowsThatAReusedFrameHadALiveOwner() {
        MmuEvent fill = new MmuEvent.Filled(1024, OTHER);
        Invalidated whole = new Invalidated(7, 0, Long.MAX_VALUE, ANY, /* lastLevel= */ false, /* local= */ false, 0);
        assertThat(broken(CLEAR, fill, STORES, FLUSH, FULL)).containsExactly(MmuRule.NO_REUSE_BEFORE_FLUSH);
        assertThat(broken(CLEAR, fill, STORES, whole, FULL)).isEmpty();
    }

    @Test
    void aFrameMayNotBeFreedBeforeItsFlush() {
        assertThat(broken(CLEAR, new MmuEvent.Recycled(1020, 8), STORES, FLUSH, FULL))
                .containsExactly(MmuRule.NO_REUSE_BEFORE_FLUSH);
        assertThat(broken(CLEAR, new MmuEvent.Recycled(1020, 4), STORES, FLUSH, FULL))
                .isEmpty();
        assertThat(broken(CLEAR, STORES, FLUSH, FULL, new MmuEvent.Recycled(1024, 1)))
                .isEmpty();
    }

    @Test
    void onlyADyingProcessMayClearACleanPteWithAPlainStore() {
        Stored plain = new Stored(PTE, page(1024, "clean"), null, /* atomic= */ false, 1, THREAD);
        needs(Exemption.DEAD_ASID, MmuRule.NO_LOST_DIRTY_BIT, plain);
        assertThat(broken(plain, STORES, FLUSH, FULL)).containsExactly(MmuRule.NO_LOST_DIRTY_BIT);
    }

    @Test
    void onlyTheZeroPageMayHaveItsTagsClearedOnceItIsMapped() {
        MmuEvent cleared = new MmuEvent.TagsFilled(1024, /* wholePage= */ true, THREAD);
        needs(
                Exemption.ZERO_PAGE,
                MmuRule.TAGS_BEFORE_MAPPING,
                store(PTE, null, page(1024, "tagged special")),
                cleared);
        assertThat(broken(store(PTE, null, page(1024, "tagged")), cleared))
                .containsExactly(MmuRule.TAGS_BEFORE_MAPPING);
    }

    @Test
    void aTableNeedsAFlushOfTheWalkCaches() {
        Stored unlink = store(PMD, TABLE, null);
        assertThat(shortfalls(
                        unlink,
                        STORES,
                        new Invalidated(7, 600, 601, ANY, /* lastLevel= */ true, /* local= */ false, 0),
                        FULL,
                        BACK))
                .containsExactly(Shortfall.LAST_LEVEL_ONLY);
        assertThat(shortfalls(
                        unlink,
                        STORES,
                        new Invalidated(7, 600, 601, 512, /* lastLevel= */ false, /* local= */ false, 0),
                        FULL,
                        BACK))
                .containsExactly(Shortfall.OTHER_LEVEL);
        assertThat(broken(
                        unlink,
                        STORES,
                        new Invalidated(7, 600, 601, 1, /* lastLevel= */ false, /* local= */ false, 0),
                        FULL,
                        BACK))
                .isEmpty();
    }

    @Test
    void anotherFrameOrSizeNeedsABreak() {
        Descriptor cont = page(1025, "dirty cont");
        assertThat(broken(CLEAR, OTHER_FRAME)).containsExactly(MmuRule.BREAK_BEFORE_MAKE);
        assertThat(broken(store(PTE, DIRTY, page(2048, "dirty")))).containsExactly(MmuRule.BREAK_BEFORE_MAKE);
        assertThat(broken(CLEAR, store(NEIGHBOUR, null, cont))).containsExactly(MmuRule.BREAK_BEFORE_MAKE);
        assertThat(broken(store(PMD, DIRTY, TABLE))).containsExactly(MmuRule.BREAK_BEFORE_MAKE);
        assertThat(broken(CLEAR, store(NEIGHBOUR, null, page(5, "dirty")))).isEmpty();
        assertThat(broken(CLEAR, store(new Entry(7, 528, 1, 16), null, cont))).isEmpty();
        assertThat(broken(CLEAR, store(new Entry(8, 512, 1, 16), null, cont))).isEmpty();
    }

    @Test
    void onlyBbmLevel3AllowsAnotherSizeWithoutABreak() {
        List<MmuEvent> fold = List.of(CLEAR, store(NEIGHBOUR, null, page(1025, "dirty cont")));
        assertThat(MmuChecks.of(fold, 2, Set.of()).breaches()).isNotEmpty();
        assertThat(MmuChecks.of(fold, 3, Set.of()).breaches()).isEmpty();
        assertThat(MmuChecks.of(List.of(CLEAR, OTHER_FRAME), 3, Set.of()).breaches())
                .isNotEmpty();
    }

    @Test
    void lessAccessNeedsAFlushBeforeTheThreadReturns() {
        Descriptor permissive = page(1024, "dirty exec");
        for (String less : List.of("clean exec", "dirty", "dirty exec no-access", "dirty exec tagged")) {
            Stored change = store(PTE, permissive, page(1024, less));
            assertThat(broken(change, BACK)).as(less).containsExactly(MmuRule.NO_STALE_TRANSLATION);
            assertThat(broken(change, new Returned(7, OTHER))).isEmpty();
        }
        assertThat(broken(store(PTE, DIRTY, page(1024, "dirty old")), BACK)).isEmpty();
        assertThat(broken(CLEAR, store(PTE, null, DIRTY), BACK)).isEmpty();
        needs(Exemption.SPURIOUS_FAULT, MmuRule.NO_STALE_TRANSLATION, store(PTE, page(1024, ""), DIRTY), BACK);
    }

    @Test
    void aThreadThatNeverReturnsMustFlushToo() {
        MmuEvent idle = new MmuEvent.Idle();
        Returned process = new Returned(7, OTHER);
        assertThat(broken(CLEAR, idle, process)).containsExactly(MmuRule.NO_STALE_TRANSLATION);
        assertThat(broken(CLEAR, idle, new Returned(8, OTHER), STORES, FLUSH, FULL, process))
                .isEmpty();
        assertThat(broken(idle, CLEAR, process)).as("preempted").isEmpty();
        assertThat(broken(BACK, CLEAR, idle, process)).as("in a system call").isEmpty();
    }

    @Test
    void anotherThreadMayFillAPteWhoseFlushIsPending() {
        Stored fault = new Stored(PTE, null, page(2048, "dirty"), /* atomic= */ false, 1, OTHER);
        needs(Exemption.DEFERRED_FLUSH, MmuRule.BREAK_BEFORE_MAKE, CLEAR, fault, STORES, FLUSH, FULL, BACK);
        assertThat(broken(CLEAR, fault, BACK)).containsExactly(MmuRule.NO_STALE_TRANSLATION);
    }

    @Test
    void aFrameOrTableIsReusedOnlyAfterItsFlush() {
        Returned sibling = new Returned(7, OTHER);
        assertThat(broken(CLEAR, new Filled(1024, OTHER), STORES, FLUSH, FULL, BACK))
                .containsExactly(MmuRule.NO_REUSE_BEFORE_FLUSH);
        assertThat(broken(store(PMD, DIRTY, null), new Filled(1535, OTHER), sibling))
                .containsExactly(MmuRule.NO_REUSE_BEFORE_FLUSH);
        assertThat(broken(store(PMD, TABLE, null), new Filled(9, OTHER), sibling))
                .containsExactly(MmuRule.NO_REUSE_BEFORE_FLUSH);
        assertThat(broken(store(PMD, TABLE, null), new Filled(10, OTHER), sibling))
                .isEmpty();
        assertThat(broken(store(PTE, DIRTY, page(1024, "")), new Filled(1024, OTHER), sibling))
                .isEmpty();
        needs(
                Exemption.DEAD_ASID,
                MmuRule.NO_REUSE_BEFORE_FLUSH,
                CLEAR,
                new Filled(1024, OTHER),
                new Returned(8, OTHER));
    }

    @Test
    void aReusedAsidDoesNotReviveAnAddressSpace() {
        needs(
                Exemption.DEAD_ASID,
                MmuRule.NO_REUSE_BEFORE_FLUSH,
                CLEAR,
                new Filled(1024, OTHER),
                new MmuEvent.Ended(7),
                new Returned(7, OTHER));
    }

    @Test
    void aKernelsRunEndsAtItsFirstFailure() {
        List<MmuEvent> events = List.of(CLEAR, OTHER_FRAME, BACK);
        List<Breach> breaches = MmuChecks.of(events, 0, Set.of()).breaches();

        assertThat(breaches).hasSize(2);
        assertThat(MmuChecks.untilFailure(events, 0, Set.of()).breaches()).containsExactly(breaches.get(0));
    }

    /** With a scan at each event this takes minutes. */
    @Test
    @Timeout(30)
    void findsOneAmongManyStaleTranslations() {
        MmuChecks.Feed feed = new MmuChecks.Feed(2, Set.of());
        Invalidated foreign = new Invalidated(8, 0, 1, ANY, /* lastLevel= */ false, /* local= */ false, 0);
        for (int i = 0; i < 100_000; i++) {
            feed.apply(List.of(
                    store(new Entry(7, i, 1, 16), page(512 + i, "dirty"), i % 2 == 0 ? null : page(512 + i, ""))));
        }
        for (int i = 0; i < 100_000; i++) {
            feed.apply(List.of(new Filled(0, OTHER), foreign, FULL, new Returned(8, OTHER)));
        }
        assertThat(feed.apply(List.of(OTHER_FRAME, new MmuEvent.Recycled(1024, 2), new Returned(7, OTHER)))
                        .breaches())
                .allMatch(breach -> breach.store().equals(CLEAR) && breach.shortfall() == Shortfall.OTHER_ASID)
                .extracting(Breach::rule)
                .containsExactly(MmuRule.BREAK_BEFORE_MAKE, MmuRule.NO_REUSE_BEFORE_FLUSH);
        Invalidated allButOne = new Invalidated(7, 1, 100_000, ANY, /* lastLevel= */ false, /* local= */ false, 0);
        assertThat(feed.apply(List.of(allButOne, FULL, BACK)).breaches()).hasSize(3);
    }

    @Test
    void aCleanPteIsChangedAtomically() {
        Descriptor clean = page(1024, "clean");
        assertThat(broken(new Stored(PTE, clean, page(1024, ""), /* atomic= */ false, 1, THREAD)))
                .containsExactly(MmuRule.NO_LOST_DIRTY_BIT);
        assertThat(broken(store(PTE, clean, null))).isEmpty();
        assertThat(broken(new Stored(PTE, clean, DIRTY, /* atomic= */ false, 1, THREAD)))
                .isEmpty();
        assertThat(broken(new Stored(PTE, page(1024, ""), null, /* atomic= */ false, 1, THREAD)))
                .isEmpty();
        needs(
                Exemption.LAZY_FREE,
                MmuRule.NO_LOST_DIRTY_BIT,
                new Stored(PTE, clean, page(1024, "clean old"), /* atomic= */ false, 1, THREAD));
    }

    @Test
    void tagsAreWrittenBeforeTheyAreMapped() {
        Stored map = store(PTE, null, page(1024, "tagged"));
        Filled data = new Filled(1024, THREAD);
        TagsFilled tags = new TagsFilled(1024, /* wholePage= */ true, THREAD);
        assertThat(broken(data, map)).containsExactly(MmuRule.TAGS_BEFORE_MAPPING);
        assertThat(broken(map, tags)).containsExactly(MmuRule.TAGS_BEFORE_MAPPING);
        assertThat(broken(data, store(PTE, page(1024, ""), page(1024, "tagged"))))
                .containsExactly(MmuRule.TAGS_BEFORE_MAPPING);
        assertThat(broken(data, tags, STORES, map)).isEmpty();
        assertThat(broken(tags, STORES, data, map)).isEmpty();
        assertThat(broken(data, new TagsFilled(1024, /* wholePage= */ true, OTHER), new Returned(7, OTHER), map))
                .isEmpty();
        assertThat(broken(new TagsFilled(1024, /* wholePage= */ true, OTHER), data, map))
                .containsExactly(MmuRule.TAGS_BEFORE_MAPPING);
        assertThat(broken(data, BACK, map, BACK, tags)).isEmpty();
        assertThat(broken(new Filled(1024, OTHER), map, new TagsFilled(1024, /* wholePage= */ false, THREAD)))
                .isEmpty();
        assertThat(broken(data, store(PTE, null, page(1024, "tagged no-access"))))
                .isEmpty();
        assertThat(broken(map, store(PTE, page(1024, "tagged"), null), tags)).isEmpty();
    }

    @Test
    void anUnflushedBlockFailsOnlyIfItsOldEntryAllowsMore() {
        Descriptor readOnly = page(1024, "cont");
        Descriptor writable = page(1024, "cont dirty");
        Stored clear = store(PTE, writable, null);
        Stored protect = store(PTE, null, readOnly);
        assertThat(broken(clear, protect, BACK)).containsExactly(MmuRule.NO_STALE_TRANSLATION);
        assertThat(broken(clear, protect, store(PTE, readOnly, writable), BACK))
                .containsExactly(MmuRule.BLOCK_FLUSHED_BEFORE_SET);

        MmuChecks withoutExemptions = MmuChecks.of(List.of(clear, protect, BACK), 0, Set.of());
        assertThat(withoutExemptions.forReview()).containsExactly("BlockFlushedBeforeSet");
        assertThat(withoutExemptions.firstFailure().rule()).isEqualTo(MmuRule.NO_STALE_TRANSLATION);
    }

    @Test
    void aClearedBlockThatGetsMoreAccessWithoutAFlushNeedsReview() {
        Stored clear = store(PTE, page(1024, "cont"), null);
        Stored set = store(PTE, null, page(1024, "cont dirty"));
        assertThat(broken(clear, set, BACK)).containsExactly(MmuRule.BLOCK_FLUSHED_BEFORE_SET);
        needs(Exemption.LATE_BLOCK_FLUSH, MmuRule.BLOCK_FLUSHED_BEFORE_SET, clear, set, STORES, FLUSH, FULL, BACK);
        assertThat(broken(clear, STORES, FLUSH, FULL, set, BACK)).isEmpty();
        assertThat(broken(clear, store(PTE, null, page(1024, "cont old")), BACK))
                .isEmpty();
        assertThat(broken(store(PTE, page(1024, ""), null), store(PTE, null, DIRTY), BACK))
                .isEmpty();
    }

    @Test
    void aWriteToABlockThatIsMappedAgainIsNoReuse() {
        Descriptor writable = page(1024, "cont dirty");
        Stored clear = store(PTE, page(1024, "cont"), null);
        Stored set = store(PTE, null, writable);
        Filled write = new Filled(1024, OTHER);
        assertThat(broken(clear, set, write, STORES, FLUSH, FULL, BACK)).isEmpty();
        assertThat(broken(clear, set, store(PTE, writable, null), write, STORES, FLUSH, FULL, BACK))
                .contains(MmuRule.NO_REUSE_BEFORE_FLUSH);
    }

    @Test
    void aCallThatRevokesAccessCompletesTheFlushOfAnotherThread() {
        MmuEvent unmap = new MmuEvent.Revoking(7, 512, 513, /* reads= */ true, OTHER);
        MmuEvent protect = new MmuEvent.Revoking(7, 512, 513, /* reads= */ false, OTHER);
        Returned done = new Returned(7, OTHER);
        Stored readOnly = store(PTE, page(1024, ""), null);
        assertThat(broken(readOnly, unmap, done)).containsExactly(MmuRule.OWED_FLUSH_IS_AWAITED);
        assertThat(broken(CLEAR, STORES, FLUSH, protect, new Barrier(/* full= */ true, /* local= */ false, 1), done))
                .containsExactly(MmuRule.OWED_FLUSH_IS_AWAITED);
        assertThat(broken(CLEAR, unmap, STORES, FLUSH, FULL, done)).isEmpty();
        assertThat(broken(readOnly, protect, done)).isEmpty();
        assertThat(broken(unmap, CLEAR, done)).as("may have been mapped again").isEmpty();
        assertThat(broken(CLEAR, unmap, new Returned(7, OTHER, /* succeeded= */ false), done))
                .isEmpty();
        assertThat(broken(store(NEIGHBOUR, DIRTY, null), unmap, done)).isEmpty();
        assertThat(broken(store(PMD, DIRTY, null), unmap, done)).isEmpty();
    }

    @Test
    void aCallThatRemovesASwapEntryCompletesItsFlush() {
        MmuEvent move = new MmuEvent.Revoking(7, 512, 512, /* reads= */ true, OTHER);
        MmuEvent swapped = new MmuEvent.Placeholder(PTE, /* set= */ true, THREAD);
        MmuEvent removed = new MmuEvent.Placeholder(PTE, /* set= */ false, OTHER);
        Returned done = new Returned(7, OTHER);
        assertThat(broken(move, CLEAR, swapped, removed, done)).containsExactly(MmuRule.OWED_FLUSH_IS_AWAITED);
        assertThat(broken(move, CLEAR, swapped, removed, STORES, FLUSH, FULL, done))
                .isEmpty();
        assertThat(broken(move, CLEAR, swapped, new MmuEvent.Placeholder(NEIGHBOUR, /* set= */ false, OTHER), done))
                .isEmpty();
        assertThat(broken(CLEAR, swapped, removed, done)).isEmpty();
    }

    @Test
    void noThreadMayMapACopyOfAPageThatATlbCanStillWrite() {
        MmuEvent swapped = new MmuEvent.Placeholder(PTE, /* set= */ true, THREAD);
        Stored copy = new Stored(PTE, null, page(2048, "dirty"), /* atomic= */ false, 1, OTHER);
        assertThat(broken(CLEAR, swapped, copy)).containsExactly(MmuRule.BREAK_BEFORE_MAKE);
        assertThat(broken(store(PTE, page(1024, "clean"), null), swapped, copy)).isEmpty();
        assertThat(broken(CLEAR, swapped, new Stored(PTE, null, page(1024, "cont"), /* atomic= */ false, 1, OTHER)))
                .isEmpty();
    }

    @Test
    void aBarrierComesBetweenTagsAndTheirPte() {
        Stored map = store(PTE, null, page(1024, "tagged"));
        TagsFilled tags = new TagsFilled(1024, /* wholePage= */ true, THREAD);
        MmuEvent dmb = new MmuEvent.Ordered();
        assertThat(broken(dmb, tags, map, dmb)).containsExactly(MmuRule.BARRIER_AFTER_TAGS);
        assertThat(broken(tags, new Barrier(/* full= */ true, /* local= */ true, 0), map))
                .containsExactly(MmuRule.BARRIER_AFTER_TAGS);
        assertThat(broken(tags, dmb, new TagsFilled(1025, /* wholePage= */ true, THREAD), map))
                .isEmpty();
        assertThat(broken(tags, store(PTE, null, DIRTY))).isEmpty();
    }

    @Test
    void aWritablePteThatSoftwareMadeDirtyIsDirtyForHardware() {
        assertThat(broken(store(PMD, null, page(1024, "software clean")))).containsExactly(MmuRule.DIRTY_FOR_HARDWARE);
        for (String bits : List.of("software dirty", "software", "clean")) {
            assertThat(broken(store(PTE, null, page(1024, bits)))).as(bits).isEmpty();
        }
    }

    @Test
    void aDirtyEntryLeavesItsStateInItsSuccessorOrItsFolio() {
        MmuEvent folio = new MmuEvent.CleanFolio(1024, THREAD);
        Stored protect = store(PTE, DIRTY, page(1024, ""));
        Stored moved = store(NEIGHBOUR, null, page(1024, "clean"));
        MmuRule rule = MmuRule.DIRTY_STATE_IS_KEPT;
        assertThat(broken(protect, folio)).containsExactly(rule);
        assertThat(broken(store(PTE, page(1024, "software"), null), moved, folio))
                .containsExactly(rule);
        assertThat(broken(
                        store(PMD, DIRTY, null),
                        STORES,
                        FLUSH,
                        FULL,
                        store(NEIGHBOUR, null, page(1025, "clean")),
                        new MmuEvent.CleanFolio(1025, THREAD)))
                .containsExactly(rule);
        assertThat(broken(protect, new MmuEvent.Unlocked(THREAD), folio)).isEmpty();
        assertThat(broken(protect, store(PTE, page(1024, ""), page(1024, "software")), folio))
                .isEmpty();
        assertThat(broken(store(PTE, DIRTY, page(1024, "software")), moved, folio))
                .as("a second mapping")
                .isEmpty();
        assertThat(broken(CLEAR, new MmuEvent.Unlocked(THREAD), moved, folio))
                .as("a fault")
                .isEmpty();
        needs(Exemption.LAZY_FREE, rule, store(PTE, DIRTY, page(1024, "clean old")), folio);
        needs(
                Exemption.LAZY_FREE,
                rule,
                new MmuEvent.Revoking(PTE.asid(), 0, 0, /* reads= */ false, THREAD),
                store(PTE, DIRTY, page(1024, "clean")),
                folio);
    }
}
