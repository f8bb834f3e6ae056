package dev.pagetwin.spec.memory;

import static dev.pagetwin.spec.memory.Memory.pointer;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.Memory.Limits;
import dev.pagetwin.spec.memory.Memory.Reason;
import dev.pagetwin.spec.memory.Memory.Refused;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class MemorySpecificationTest {
    private static final int OFFSET = 35;
    private static final int TAG = 5;
    private static final byte VALUE = -7;

    private final MemorySpecification memory = new MemorySpecification(new Limits(3, 16, 4, 2));

    @BeforeEach
    void mapTwoPagesAndWriteTheSecond() {
        memory.mmap(0, 2, 2, Prot.RW, /* tagged= */ true);
        memory.stg(0, pointer(3, OFFSET, TAG));
        memory.store(0, pointer(3, OFFSET, TAG), VALUE);
    }

    @Test
    void aTagCoversItsGranuleAndAStoreItsByte() {
        assertWritten(0, 3);
        assertThat(List.of(31, 32, 47, 48))
                .map(offset -> memory.ldg(0, pointer(3, offset, 0)))
                .containsExactly(0, TAG, TAG, 0);
        assertThat(memory.load(0, pointer(3, OFFSET + 1, TAG))).isZero();
    }

    @Test
    void aWrongTagFaultsButTheTopFourBitsAreIgnored() {
        assertRefused(Reason.TAG_CHECK, () -> memory.load(0, pointer(3, OFFSET, 0)));
        assertRefused(Reason.TAG_CHECK, () -> memory.store(0, pointer(3, OFFSET, 4), (byte) 1));
        assertThat(memory.load(0, pointer(3, OFFSET, TAG) | 15L << 60)).isEqualTo(VALUE);
    }

    @Test
    void anUntaggedPageChecksNoTagAndKeepsNone() {
        memory.mmap(0, 3, 1, Prot.RW, /* tagged= */ false);
        memory.stg(0, pointer(3, OFFSET, TAG));
        assertThat(memory.load(0, pointer(3, OFFSET, 9))).isZero();

        memory.mprotect(0, 3, 1, Prot.RW, /* tagged= */ true);
        assertZeroedAndTagged(3);
    }

    @Test
    void permissionsComeBeforeTagsAndMprotectKeepsThePageTagged() {
        memory.mprotect(0, 3, 1, Prot.NONE, /* tagged= */ false);
        assertRefused(Reason.SEGV, () -> memory.load(0, pointer(3, OFFSET, 0)));
        assertRefused(Reason.SEGV, () -> memory.ldg(0, pointer(3, OFFSET, 0)));

        memory.mprotect(0, 3, 1, Prot.RO, /* tagged= */ false);
        assertRefused(Reason.SEGV, () -> memory.store(0, pointer(3, OFFSET, 0), VALUE));
        assertRefused(Reason.SEGV, () -> memory.stg(0, pointer(3, OFFSET, 0)));
        assertRefused(Reason.TAG_CHECK, () -> memory.load(0, pointer(3, OFFSET, 0)));
        assertWritten(0, 3);
    }

    @Test
    void aHighAddressIsNoAliasOfALowOne() {
        assertRefused(Reason.SEGV, () -> memory.load(0, pointer(3, OFFSET, TAG) | 1L << 44));
    }

    @Test
    void onlyMunmapAcceptsHoles() {
        assertRefused(Reason.INVALID, () -> memory.mprotect(0, 3, 2, Prot.RO, /* tagged= */ false));
        assertRefused(Reason.INVALID, () -> memory.dontNeed(0, 3, 2));
        assertRefused(Reason.INVALID, () -> memory.pageOut(0, 3, 2));
        assertRefused(Reason.INVALID, () -> memory.mremap(0, 3, 2, 8, 2));
        memory.munmap(0, 3, 13);
        assertThat(memory.pagesOf(0)).containsOnlyKeys(2);
    }

    @Test
    void aRangeHasAPageAndLiesWithinTheLimits() {
        assertRefused(Reason.INVALID, () -> memory.munmap(0, 3, 0));
        assertRefused(Reason.INVALID, () -> memory.munmap(0, -1, 5));
        assertRefused(Reason.INVALID, () -> memory.munmap(0, 3, 14));
        assertRefused(Reason.INVALID, () -> memory.munmap(0, 3, Integer.MAX_VALUE));
        assertRefused(Reason.INVALID, () -> memory.mremap(0, 3, 1, 15, 2));
    }

    @Test
    void dontNeedZeroesDataAndTags() {
        memory.dontNeed(0, 3, 1);
        assertZeroedAndTagged(3);
    }

    @Test
    void mremapMovesAndGrowsOverWhateverWasThere() {
        memory.mmap(0, 6, 2, Prot.NONE, /* tagged= */ false);
        memory.mremap(0, 2, 2, 4, 3);
        assertThat(memory.pagesOf(0)).containsOnlyKeys(4, 5, 6, 7);
        assertWritten(0, 5);
        assertZeroedAndTagged(6);
    }

    @Test
    void mremapResizesInPlace() {
        assertRefused(Reason.INVALID, () -> memory.mremap(0, 2, 1, 2, 2));
        memory.mremap(0, 2, 2, 2, 3);
        assertWritten(0, 3);
        assertZeroedAndTagged(4);
        memory.mremap(0, 2, 2, 2, 1);
        assertThat(memory.pagesOf(0)).containsOnlyKeys(2, 4);
    }

    @Test
    void mremapRefusesOverlapAndMixedPages() {
        assertRefused(Reason.INVALID, () -> memory.mremap(0, 2, 2, 3, 1));
        assertRefused(Reason.INVALID, () -> memory.mremap(0, 2, 2, 0, 3));
        memory.mmap(0, 1, 1, Prot.RW, /* tagged= */ false);
        memory.mmap(0, 4, 1, Prot.RO, /* tagged= */ true);
        assertRefused(Reason.INVALID, () -> memory.mremap(0, 1, 2, 8, 2));
        assertRefused(Reason.INVALID, () -> memory.mremap(0, 3, 2, 8, 2));
    }

    @Test
    void aChildHasItsOwnCopyUntilItExits() {
        memory.fork(0, 2);
        memory.store(0, pointer(3, OFFSET, TAG), (byte) 1);
        memory.stg(0, pointer(3, OFFSET, 1));
        assertWritten(2, 3);

        List.of(-1, 0, 2, 3).forEach(child -> assertRefused(Reason.INVALID, () -> memory.fork(0, child)));
        List.of(0, 1).forEach(pid -> assertRefused(Reason.INVALID, () -> memory.exit(pid)));
        memory.exit(2);
        assertRefused(Reason.INVALID, () -> memory.load(2, pointer(3, OFFSET, TAG)));
    }

    @Test
    void swapChangesNothingThatAProgramSees() {
        assertRefused(Reason.INVALID, memory::swapon);
        memory.pageOut(0, 2, 2);
        memory.swapoff();
        assertRefused(Reason.INVALID, memory::swapoff);
        memory.swapon();
        assertWritten(0, 3);
    }

    @Test
    void memoryMayRunOutOnlyBeyondRamAndSwap() {
        memory.fork(0, 1);
        memory.swapoff();
        assertThat(memory.mayRunOut()).isFalse();
        memory.fork(0, 2);
        assertThat(memory.copy().mayRunOut()).isTrue();
        memory.swapon();
        assertThat(memory.mayRunOut()).isFalse();
        memory.mmap(0, 0, 1, Prot.NONE, /* tagged= */ false);
        assertThat(memory.mayRunOut()).isTrue();

        assertThat(new MemorySpecification(new Limits(1, 1, Long.MAX_VALUE, Long.MAX_VALUE)).mayRunOut())
                .isFalse();
    }

    @Test
    void rangesSpanPagesAndCheckNoTag() {
        memory.storeRange(0, pointer(2, Memory.PAGE - 1, 9), new byte[] {1, 2});
        memory.stgRange(0, pointer(2, Memory.PAGE - 1, 9), new byte[] {0x13, 4});
        byte[] bytes = {9, 9, 9, 9};
        byte[] tags = {9, 9, 9, 9, 9};
        memory.loadRange(0, pointer(2, Memory.PAGE - 2, 9), bytes);
        memory.ldgRange(0, pointer(2, Memory.PAGE - 17, 9), tags);

        assertThat(bytes).containsExactly(0, 1, 2, 0);
        assertThat(tags).containsExactly(0, 3, 4, 0, TAG);
        assertRefused(Reason.SEGV, () -> memory.storeRange(0, pointer(3, Memory.PAGE - 1, 0), bytes));
        assertRefused(Reason.SEGV, () -> memory.stgRange(0, pointer(3, Memory.PAGE - 1, 0), tags));
        assertRefused(Reason.SEGV, () -> memory.loadRange(0, pointer(1, Memory.PAGE - 1, 0), bytes));
    }

    private void assertWritten(int pid, int page) {
        assertThat(memory.ldg(pid, pointer(page, OFFSET, 0))).isEqualTo(TAG);
        assertThat(memory.load(pid, pointer(page, OFFSET, TAG))).isEqualTo(VALUE);
    }

    private void assertZeroedAndTagged(int page) {
        assertThat(memory.load(0, pointer(page, OFFSET, 0))).isZero();
        assertRefused(Reason.TAG_CHECK, () -> memory.load(0, pointer(page, OFFSET, TAG)));
    }

    private void assertRefused(Reason reason, Runnable call) {
        MemorySpecification before = memory.copy();
        assertThatExceptionOfType(Refused.class)
                .isThrownBy(call::run)
                .extracting(Refused::reason)
                .isEqualTo(reason);
        assertThat(memory.pids()).isEqualTo(before.pids());
        memory.pids().forEach(pid -> assertThat(memory.pagesOf(pid)).isEqualTo(before.pagesOf(pid)));
    }
}
