package dev.pagetwin.impl.path;

import static dev.pagetwin.impl.InWords.assertThatResult;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.RandomSteps;
import dev.pagetwin.impl.RepError;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.Tuning;
import dev.pagetwin.impl.arch.mte.MteSaveAtUnmap;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.path.access.Ptrace;
import dev.pagetwin.impl.path.fork.Cow;
import dev.pagetwin.impl.path.fork.Fork;
import dev.pagetwin.impl.path.migrate.Migrate;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.FailNth;
import dev.pagetwin.impl.path.shared.Paths;
import dev.pagetwin.impl.path.shmem.Pageout;
import dev.pagetwin.impl.path.shmem.Punch;
import dev.pagetwin.impl.path.swap.Readahead;
import dev.pagetwin.impl.path.swap.Reclaim;
import dev.pagetwin.impl.path.swap.SwapIn;
import dev.pagetwin.impl.path.swap.Unuse;
import dev.pagetwin.impl.path.vma.Zap;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A bug is one overridden method; and whatever a bug does to the state, the representation check can look at it. */
class OverriddenPathTest {
    private static final Geometry SMALL = new Geometry(2, 2, 3, 2, 2, 1, 1);

    private static final Paths FORGETS_RESTORE = Paths.REFERENCE.with(Unuse.class, k -> new Unuse(k) {
        @Override
        protected void restore(long pte, int slot, int pfn) {}
    });

    private static final Paths FORGETS_MAP_COUNT = Paths.REFERENCE.with(Zap.class, k -> new Zap(k) {
        @Override
        protected void removeRmap(int pfn) {}
    });

    @Test
    void unuseWithoutRestoreLosesTags() {
        Kernel k = new Kernel(
                SMALL, new Tuning(/* slotCache= */ true, /* syncDevice= */ true), new MteSwapTags(), FORGETS_RESTORE);
        k.mmap.mmap(0, 0, 1, Prot.RW, true);
        k.fault.fault(0, 0, /* write= */ true, 0);
        k.stg.stg(0, 0, 0, 7);
        k.reclaim.addToSwap(0, 0);
        k.reclaim.unmap(0, 0, /* dupFails= */ false, FailNth.NEVER);
        k.reclaim.writeback(0, FailNth.NEVER);
        k.reclaim.drop(0, /* busy= */ false);
        k.swapoff.swapoff(0);
        k.readahead.readahead(0, 1);
        assertThatResult(k.unuse.unuse(0, 0)).isEqualTo(ResultCode.OK);
        assertThatResult(k.ldg.ldg(0, 0, 0)).isEqualTo(ResultCode.value(0));
    }

    @Test
    void aTracerReadsZeroWhereAPageHasNoValidTags() {
        AtomicReference<Core> core = new AtomicReference<>();
        Paths paths = Paths.REFERENCE.with(Ptrace.class, its -> {
            core.set(its);
            return new Ptrace(its);
        });
        Kernel k =
                new Kernel(SMALL, new Tuning(/* slotCache= */ true, /* syncDevice= */ true), new MteSwapTags(), paths);
        k.mmap.mmap(0, 0, 1, Prot.RW, true);
        k.fault.fault(0, 0, /* write= */ true, 0);
        k.stg.stg(0, 0, 0, 7);
        assertThatResult(k.ptrace.peek(0, 0, 0)).isEqualTo(ResultCode.value(7));
        core.get().frames.clearTagFlags(0);
        assertThatResult(k.ptrace.peek(0, 0, 0)).isEqualTo(ResultCode.value(0));
    }

    @Test
    void aForgottenMapCountIsARepError() {
        Kernel k = new Kernel(
                SMALL, new Tuning(/* slotCache= */ true, /* syncDevice= */ true), new MteSwapTags(), FORGETS_MAP_COUNT);
        k.mmap.mmap(0, 0, 1, Prot.RW, true);
        k.fault.fault(0, 0, /* write= */ true, 0);
        k.store.store(0, 0, 1);
        k.fork.fork(0, 1);
        k.fork.copyPte(0, /* dupFails= */ false);
        k.exit.exit(1);
        k.checkRep();
        k.zap.zap(1);
        assertThatThrownBy(k::checkRep).isInstanceOf(RepError.class).hasMessage("pfn 0: _mapcount is 2, PTEs 1");
    }

    /** Paths that break counters, each in another way. */
    static Stream<Paths> breakers() {
        return Stream.of(
                FORGETS_MAP_COUNT,
                Paths.REFERENCE.with(Fork.class, core -> new Fork(core) {
                    @Override
                    protected void swapDuplicate(int slot) {}
                }),
                Paths.REFERENCE.with(Cow.class, core -> new Cow(core) {
                    @Override
                    protected boolean stillMapsSourceReadOnly(long pte, int from) {
                        return true;
                    }
                }),
                Paths.REFERENCE.with(SwapIn.class, core -> new SwapIn(core) {
                    @Override
                    protected boolean folioUnchanged(int pfn, int slot, boolean bypass) {
                        return true;
                    }

                    @Override
                    public boolean pteSame(int mm, int va, int slot) {
                        return true;
                    }
                }),
                Paths.REFERENCE.with(Readahead.class, core -> new Readahead(core) {
                    @Override
                    protected Rejection reasonNotToRead(int slot) {
                        return null;
                    }
                }),
                Paths.REFERENCE.with(Reclaim.class, core -> new Reclaim(core) {
                    @Override
                    protected void undoSwapDuplicate(int slot) {}
                }),
                Paths.REFERENCE.with(Migrate.class, core -> new Migrate(core) {
                    @Override
                    protected void putDestination(int to) {}

                    @Override
                    protected boolean hasMigrationEntries(int pfn) {
                        return false;
                    }
                }),
                Paths.REFERENCE.with(Zap.class, core -> new Zap(core) {
                    @Override
                    protected void zapMigration(int pfn) {
                        k.release.put(pfn);
                    }
                }),
                Paths.REFERENCE.with(Punch.class, core -> new Punch(core) {
                    @Override
                    protected void freeSwap(int off, int slot) {}
                }),
                Paths.REFERENCE.with(Pageout.class, core -> new Pageout(core) {
                    @Override
                    protected @Nullable Rejection canAllocSlot(int slot) {
                        Rejection rejection = super.canAllocSlot(slot);
                        return rejection == Rejection.SLOT_IN_USE ? null : rejection;
                    }
                }));
    }

    @ParameterizedTest
    @MethodSource("breakers")
    @Tag("slow")
    void checkingACorruptStateThrowsNoOtherException(Paths paths) {
        boolean broken = false;
        for (int seed = 0; seed < 600 || (!broken && seed < 6000); seed++) {
            Kernel k = new Kernel(
                    SMALL, new Tuning(/* slotCache= */ false, /* syncDevice= */ true), new MteSaveAtUnmap(), paths);
            RandomSteps steps = new RandomSteps(SMALL, seed);
            for (int i = 0; i < 1000; i++) {
                steps.step(k);
                broken |= looksBroken(k);
            }
        }
        assertThat(broken).isTrue();
    }

    private static boolean looksBroken(Kernel k) {
        try {
            k.checkRep();
            return false;
        } catch (RepError _) {
            return true;
        }
    }
}
