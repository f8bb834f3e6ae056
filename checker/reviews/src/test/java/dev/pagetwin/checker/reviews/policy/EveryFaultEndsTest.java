package dev.pagetwin.checker.reviews.policy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.reviews.policy.FaultHandler.FaultOutcome;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.fork.Unpin;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.tagstorage.Storage;
import dev.pagetwin.spec.op.tagstorage.Storage.Why;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.state.Call.Protecting;
import dev.pagetwin.spec.state.Call.Reserving;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Every pattern of what can go wrong while up to two blocks are claimed, with each of the page's own fates: the fault
 * ends in a tagged mapping, in a page that has moved, or in a signal, within {@link #mostSteps}.
 */
class EveryFaultEndsTest {
    private static final MmId A = MmId.of(0);
    private static final MmId B = MmId.of(1);
    private static final int DATA = 16;
    private static final int TAGS = 4;
    private static final int OTHER = 4;
    private static final int RATIO = 4;
    private static final int LARGE = 3;

    /** The first address of B's pages that occupy tag storage, one for each frame. */
    private static final int STORED = 1 << LARGE;

    /** The behaviour of one tag block that a fault needs. */
    private enum Fate {
        EMPTY(0, null),
        MOVES(0, null),
        BUSY_ONCE(1, null),
        BUSY_TWICE(2, null),
        PINNED(Integer.MAX_VALUE, null),
        SIGNAL(0, Why.SIGNAL),
        NO_MEMORY(0, Why.NOMEM),
        BUSY_THEN_SIGNAL(1, Why.SIGNAL),
        BUSY_THEN_NO_MEMORY(2, Why.NOMEM);

        private final int busy;
        private final @Nullable Why laterReason;

        Fate(int busy, @Nullable Why laterReason) {
            this.busy = busy;
            this.laterReason = laterReason;
        }
    }

    /** One pattern, in a machine of its own. */
    private static final class Case {
        private final Bounds bounds;
        private final PolicyTwin twin;
        private final int order;
        private final List<Fate> fates;
        private FaultHandler handler;

        /**
         * @param fates the behaviour of the blocks that the folio at frame 0 needs
         * @param pinned whether the page is pinned itself
         * @param room whether there is another place with storage
         */
        Case(int block, int order, List<Fate> fates, boolean pinned, boolean room) {
            this.order = order;
            this.fates = fates;
            bounds = new Bounds(2, STORED + TAGS, DATA + TAGS + OTHER, 1, 1, 2, 2, Profile.DEFAULT)
                    .withOrder(LARGE)
                    .withRegions(List.of(new Region(0, DATA, DATA, TAGS, block, RATIO)));
            twin = new PolicyTwin(bounds, Designs.reference());
            handler = new FailureInjector();
            twin.stepMustSucceed(new Fork(A, B));
            twin.stepMustSucceed(new Mmap(A, Va.of(0), STORED, Prot.RW, false));
            twin.stepMustSucceed(new Mmap(B, Va.of(0), STORED + TAGS, Prot.RW, false));
            map(A, order, 0);
            if (!room) {
                full();
            }
            for (int i = 0; i < fates.size(); i++) {
                for (int frame = 0; fates.get(i) != Fate.EMPTY && frame < block; frame++) {
                    int at = i * block + frame;
                    twin.stepMustSucceed(new Fault(B, Va.of(STORED + at), /* write= */ true, Pfn.of(DATA + at)));
                    if (fates.get(i).busy > 0) {
                        twin.stepMustSucceed(new Storage.Pin(B, Va.of(STORED + at), /* write= */ true));
                    }
                }
            }
            if (pinned) {
                twin.stepMustSucceed(new Storage.Pin(A, Va.of(0), /* write= */ true));
            }
            tagged();
        }

        /** No frame that can be tagged is left. */
        private void full() {
            map(B, LARGE, DATA / 2);
            for (int i = 1; order == 0 && i < STORED; i++) {
                twin.stepMustSucceed(new Fault(A, Va.of(i), /* write= */ true, Pfn.of(i)));
            }
        }

        private void map(MmId mm, int size, int frame) {
            twin.stepMustSucceed(
                    size == 0
                            ? new Fault(mm, Va.of(0), /* write= */ true, Pfn.of(frame))
                            : new Large.Fault(mm, Va.of(0), size, Pfn.of(frame)));
        }

        private void tagged() {
            twin.stepMustSucceed(new Mprotect(A, Va.of(0), 1 << order, Prot.RW, true));
            while (twin.machine().mm(A).call() instanceof Protecting) {
                twin.stepMustSucceed(new Mprotect.ChangePte(A));
            }
        }

        /** A tagged page migrates to the other half of the data, whose blocks nobody needs. */
        private @Nullable Pfn target(boolean tagged) {
            int size = tagged ? order : 0;
            for (int i = tagged ? DATA / 2 : DATA + TAGS; i < (tagged ? DATA : bounds.pages()); i += 1 << size) {
                boolean free = true;
                for (int j = i; j < i + (1 << size); j++) {
                    free &= twin.machine().free(Pfn.of(j));
                }
                if (free) {
                    return Pfn.of(i);
                }
            }
            return null;
        }

        private int blocks() {
            return twin.machine().blocks(Pfn.of(0)).size();
        }

        /** Follows the pattern. */
        private class FailureInjector extends FaultHandler {
            FailureInjector() {
                super(twin, Case.this::target);
            }

            @Override
            protected @Nullable Why injectedFailure(Reserving call) {
                if (call.page().index() >= DATA / 2) {
                    return null;
                }
                int block = twin.machine().blocks(call.page()).indexOf(call.next());
                Fate fate = fates.get(block);
                if (call.tries() < fate.busy) {
                    return null;
                }
                int size = bounds.regions().get(0).blockPages();
                for (int i = block * size; i < (block + 1) * size; i++) {
                    if (twin.machine().mm(B).pins().has(Va.of(STORED + i))) {
                        twin.stepMustSucceed(new Unpin(B, Va.of(STORED + i)));
                    }
                }
                return fate.laterReason;
            }
        }

        /** The behaviour of v2: the PTE is unchanged, so the access is retried and faults again. */
        private final class Replayed extends FailureInjector {
            @Override
            protected FaultOutcome migrateFaultingPage(MmId mm, Va va, Pfn page) {
                twin.stepMustSucceed(new Migrate.Finish(page));
                if (twin.steps() > 10L * mostSteps(bounds, blocks())) {
                    throw new EndlessException();
                }
                return handle(mm, va);
            }
        }

        Case replayed() {
            handler = new Replayed();
            return this;
        }

        /** One fault; the pins that a pattern lets go are no steps of it. */
        FaultOutcome fault(int blocks) {
            int pins = pins();
            long before = twin.steps();
            FaultOutcome end = handler.handle(A, Va.of(0));
            long steps = twin.steps() - before - (pins - pins());
            assertThat(steps).as("steps of a fault").isLessThanOrEqualTo(mostSteps(bounds, blocks));
            assertThat(twin.machine().mm(A).call()).isNull();
            assertThat(twin.machine().folios().any(folio -> folio.locked()))
                    .as("all is unlocked")
                    .isFalse();
            return end;
        }

        private int pins() {
            return twin.machine().mm(B).pins().size();
        }
    }

    private static final class EndlessException extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    private static List<List<Fate>> patterns(int blocks) {
        List<List<Fate>> patterns = new ArrayList<>(List.of(List.of()));
        for (int i = 0; i < blocks; i++) {
            List<List<Fate>> longer = new ArrayList<>();
            for (List<Fate> pattern : patterns) {
                for (Fate fate : Fate.values()) {
                    List<Fate> more = new ArrayList<>(pattern);
                    more.add(fate);
                    longer.add(more);
                }
            }
            patterns = longer;
        }
        return patterns;
    }

    /** The first fate of a block that stops the claim, if there is one. */
    private static @Nullable Fate stopping(List<Fate> fates) {
        return fates.stream()
                .filter(fate -> fate == Fate.PINNED || fate.laterReason != null)
                .findFirst()
                .orElse(null);
    }

    private static FaultOutcome expected(List<Fate> fates, boolean pinned, boolean room) {
        Fate stops = stopping(fates);
        if (stops == null) {
            return FaultOutcome.MAPPED;
        }
        return stops == Fate.PINNED && !pinned && room ? FaultOutcome.MOVED : FaultOutcome.SIGNAL;
    }

    @ParameterizedTest
    @CsvSource({"1, 0, 1", "2, 0, 1", "1, 3, 2", "2, 3, 1"})
    @Tag("slow")
    void everyFaultEndsInAMappingAMigrationOrASignalWithinItsBound(int block, int order, int blocks) {
        Map<FaultOutcome, Integer> ends = new EnumMap<>(FaultOutcome.class);
        for (List<Fate> fates : patterns(blocks)) {
            for (int own = 0; own < 4; own++) {
                boolean pinned = own % 2 == 1;
                boolean room = own / 2 == 1;
                Case scenario = new Case(block, order, fates, pinned, room);
                FaultOutcome end = scenario.fault(blocks);
                assertThat(end)
                        .as("%s, pinned %s, room %s", fates, pinned, room)
                        .isEqualTo(expected(fates, pinned, room));
                boolean waits =
                        scenario.twin.machine().mm(A).presentAt(Va.of(0)).waits();
                assertThat(waits).as("where it moved there is storage").isEqualTo(end == FaultOutcome.SIGNAL);
                ends.merge(end, 1, Integer::sum);
            }
        }
        assertThat(ends).containsOnlyKeys(FaultOutcome.values());
    }

    @ParameterizedTest
    @CsvSource({"true, true, SIGNAL", "true, false, SIGNAL", "false, true, MOVED", "false, false, SIGNAL"})
    void aFaultOnATagStoragePageEndsWithinItsBound(boolean pinned, boolean room, FaultOutcome end) {
        Case scenario = new Case(1, 0, List.of(Fate.EMPTY), /* pinned= */ false, /* room= */ true);
        PolicyTwin twin = scenario.twin;
        for (int i = 1; !room && i < DATA; i++) {
            boolean ours = i < STORED;
            twin.stepMustSucceed(new Fault(ours ? A : B, Va.of(i % STORED), /* write= */ true, Pfn.of(i)));
        }
        Va va = Va.of(STORED + 3);
        twin.stepMustSucceed(new Fault(B, va, /* write= */ true, Pfn.of(DATA + 3)));
        if (pinned) {
            twin.stepMustSucceed(new Storage.Pin(B, va, /* write= */ true));
        }
        twin.stepMustSucceed(new Mprotect(B, va, 1, Prot.RW, true));
        twin.stepMustSucceed(new Mprotect.ChangePte(B));
        assertThat(twin.machine().mm(B).presentAt(va).waits()).isTrue();
        long before = twin.steps();
        assertThat(scenario.handler.handle(B, va)).isEqualTo(end);
        assertThat(twin.steps() - before).isLessThanOrEqualTo(mostSteps(scenario.bounds, 1));
    }

    @Test
    void aClaimIsTriedThreeTimesAndNoMore() {
        Case scenario = new Case(1, 0, List.of(Fate.PINNED), /* pinned= */ false, /* room= */ true);
        assertThat(scenario.fault(1)).isEqualTo(FaultOutcome.MOVED);
        assertThat(scenario.handler.maxClaimAttempts()).isEqualTo(Storage.TRIES).isEqualTo(3);
        assertThat(scenario.twin.machine().mm(B).pins().size())
                .as("what does not move is where it was")
                .isEqualTo(1);
    }

    @Test
    void anUnboundedRetryNeverEndsUnderALongTermPin() {
        for (boolean pinned : List.of(false, true)) {
            Case scenario = new Case(1, 0, List.of(Fate.PINNED), pinned, /* room= */ true).replayed();
            if (pinned) {
                assertThat(scenario.fault(1))
                        .as("both are pinned: a signal, as the step itself says")
                        .isEqualTo(FaultOutcome.SIGNAL);
            } else {
                assertThatThrownBy(() -> scenario.fault(1)).isInstanceOf(EndlessException.class);
            }
        }
    }

    @Test
    void anUnboundedRetryEndsIfNoPageIsPinned() {
        for (Fate fate : List.of(Fate.EMPTY, Fate.MOVES, Fate.BUSY_ONCE, Fate.BUSY_TWICE)) {
            assertThat(new Case(1, 0, List.of(fate), /* pinned= */ false, /* room= */ true)
                            .replayed()
                            .fault(1))
                    .isEqualTo(FaultOutcome.MAPPED);
        }
    }

    @Test
    void failuresMatchTheSpecification() {
        Case scenario = new Case(1, 0, List.of(Fate.PINNED), /* pinned= */ false, /* room= */ true);
        scenario.twin.stepMustSucceed(new Storage.Reserve(A, Va.of(0)));
        assertThat(scenario.twin.step(new Storage.Fail(A, Why.BUSY))).isInstanceOf(Result.Failed.class);
        assertThat(Why.values()).containsExactly(Why.BUSY, Why.SIGNAL, Why.NOMEM);
    }

    /**
     * An upper bound on the steps of one fault: reserve, migrate every frame of each block on every retry, migrate the
     * faulting page, and map it. A migration takes two steps per PTE plus five. Assumes at most one mapping of a page
     * per address space.
     *
     * @param blocks the number of tag blocks that the folio needs
     */
    private static int mostSteps(Bounds bounds, int blocks) {
        int move = 5 + (2 * bounds.mms() << bounds.order());
        int block = bounds.regions().stream()
                .mapToInt(region -> region.blockPages())
                .max()
                .orElse(0);
        return 1 + blocks * Storage.TRIES * (block * move + 1) + move + 1;
    }
}
