package dev.pagetwin.checker.jqwik.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.jqwik.Jqwik;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.Memory.Limits;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A memory that follows Linux passes, and one that is nearly like it fails. */
@Tag("slow")
class LinuxOutcomesContractTest {
    private enum Slip {
        NONE,
        MPROTECT_GOES_ON,
        DONTNEED_STOPS,
        SHRINK_KEEPS_THE_TAIL,
        MOVE_CLEARS_OPPOSITE_A_HOLE,
        NO_MOVE_IS_ONE_VMA
    }

    private static final class LikeLinux extends Forwarding {
        private final Slip slip;

        LikeLinux(Slip slip) {
            super(new Limits(4, 64, 16, 64));
            this.slip = slip;
        }

        /** The mapped pages of a range, or only those before its first hole. */
        private int[] pagesOf(int pid, int page, int pages, boolean stops) {
            IntStream range = page < 0 ? IntStream.of() : IntStream.range(page, Math.clamp((long) page + pages, 0, 64));
            return (stops ? range.takeWhile(i -> isMapped(pid, i)) : range.filter(i -> isMapped(pid, i))).toArray();
        }

        @Override
        public void mprotect(int pid, int page, int pages, Prot prot, boolean tagged) {
            for (int number : pagesOf(pid, page, pages, slip != Slip.MPROTECT_GOES_ON)) {
                super.mprotect(pid, number, 1, prot, tagged);
            }
            super.pageOut(pid, page, pages);
        }

        @Override
        public void dontNeed(int pid, int page, int pages) {
            for (int number : pagesOf(pid, page, pages, slip == Slip.DONTNEED_STOPS)) {
                super.dontNeed(pid, number, 1);
            }
            super.pageOut(pid, page, pages);
        }

        @Override
        public void mremap(int pid, int page, int pages, int to, int newPages) {
            real.copy().munmap(pid, page, pages);
            real.copy().munmap(pid, to, newPages);
            super.pageOut(pid, page, 1);
            boolean isApart = to >= page + pages || page >= to + newPages;
            if (isApart && slip == Slip.NO_MOVE_IS_ONE_VMA) {
                throw new Refused(Reason.INVALID, "several VMAs");
            } else if (to == page && newPages < pages) {
                boolean hasHole = pagesOf(pid, page, pages, /* stops= */ true).length < pages;
                if (slip != Slip.SHRINK_KEEPS_THE_TAIL || !hasHole) {
                    super.munmap(pid, page + newPages, pages - newPages);
                }
            } else if (isApart && newPages == pages) {
                if (slip == Slip.MOVE_CLEARS_OPPOSITE_A_HOLE) {
                    super.munmap(pid, to, pages);
                }
                for (int number : pagesOf(pid, page, pages, /* stops= */ false)) {
                    super.mremap(pid, number, 1, number - page + to, 1);
                }
            } else {
                super.mremap(pid, page, pages, to, newPages);
            }
        }
    }

    @Test
    void thePassNamesTheRulesThatItNeeded(@TempDir Path temp) {
        Jqwik.Result result = Contracts.run(() -> new LikeLinux(Slip.NONE), 1, 200, temp);
        assertThat(result.failure()).isNull();
        assertThat(result.printed())
                .contains(
                        "MPROTECT_STOPS_AT_A_HOLE in ",
                        "MADVISE_SKIPS_HOLES in ",
                        "SHRINK_IGNORES_VMAS in ",
                        "MOVE_OF_SEVERAL_VMAS in ")
                .doesNotContain("too many states");
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void aSlipFails(Slip slip, @TempDir Path temp) {
        Jqwik.Result result = Contracts.run(() -> new LikeLinux(slip), 1, 1000, temp);
        assertThat(Contracts.statementsOf(result)).as(result.message()).hasSizeBetween(2, 8);
    }
}
