package dev.pagetwin.checker.linux.oracle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.litmus.syscall.Violation;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PageTablesTest {
    /** A valid, writable user PTE. */
    private static final long PTE = 0x4000_0043L;

    private static final long CONT = 1L << 52;
    private static final String MAPPED = "setup pages=256; mmap len=256";

    private static long[] block(int pages, int pageSize) {
        return LongStream.range(0, pages).map(i -> PTE + CONT + i * pageSize).toArray();
    }

    private static PageTables tables(String text, int pageSize, long... descriptors) {
        Program program = Program.parse(text);
        Memory memory = Memory.initial(program.setup());
        for (Step step : program.steps()) {
            memory = step.predictVmas(memory);
        }
        return new PageTables(Arrays.copyOf(descriptors, 256), memory, 0, pageSize);
    }

    private static String check(String text, int pageSize, long... descriptors) {
        Failure failure = tables(text, pageSize, descriptors).check(1, _ -> {});
        return failure == null ? "passes" : failure.text();
    }

    private static long bits(String numbers) {
        return Stream.of(numbers.split(" "))
                .mapToLong(bit -> 1L << Integer.parseInt(bit))
                .sum();
    }

    @ParameterizedTest
    @CsvSource({"4096, 16", "16384, 128", "65536, 32"})
    void aBlockMustBeWhole(int pageSize, int pages) {
        assertThat(check(MAPPED, pageSize, block(pages, pageSize))).isEqualTo("passes");
        assertThat(check(MAPPED, pageSize, block(2 * pages, pageSize))).isEqualTo("passes");
        assertThat(check(MAPPED, pageSize, block(pages - 1, pageSize))).contains("IsWhole");
    }

    @Test
    void aPteIsTaggedIfItsVmaIs() {
        long tagged = PTE | 1 << 2;
        assertThat(check(MAPPED, 4096, tagged)).contains("the PTE is tagged, the VMA is not");
        assertThat(check(MAPPED + " mte=yes", 4096, PTE)).contains("the VMA is tagged, the PTE is not");
        assertThat(check(MAPPED + " mte=yes", 4096, tagged)).isEqualTo("passes");
    }

    /** Bit 7 is read-only, 10 is the access flag, and 51 makes a read-only PTE writable and clean. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            0, 0, IsWhole
            15, 0, IsWhole
            0, 52, IsWhole
            5, 52, IsWhole
            0, 12, IsAligned
            5, 20, IsAligned
            5, 2, IsUniform
            5, 6, IsUniform
            5, 7, IsUniform
            5, 8, IsUniform
            5, 11, IsUniform
            5, 53, IsUniform
            5, 54, IsUniform
            5, 10, passes
            5, 7 51, passes
            """)
    void onlyAccessAndDirtyStateMayDifferInABlock(int page, String flipped, String result) {
        long[] block = block(16, 4096);
        block[page] ^= bits(flipped);
        assertThat(check(MAPPED, 4096, block)).contains(result);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            mmap, 10, passes
            mmap, 1 52, passes
            mmap prot=ro, 7, passes
            mmap prot=ro, 10, allows writes
            mmap prot=ro, 7 51, allows writes
            mmap prot=none, 7, allows reads
            mmap prot=none, 6, passes
            mmap; madvise.guard-install, 7, allows reads
            munmap, 7, allows reads
            munmap, 0, passes
            """)
    void aPteAllowsNoMoreThanItsVma(String calls, String flipped, String result) {
        assertThat(check("setup; " + calls, 4096, PTE ^ bits(flipped))).contains(result);
    }

    @Test
    void blocksAreAlignedToThePageTableBoundary() {
        String shifted = "setup pages=32 below=8; mmap len=32";
        long[] descriptors = Arrays.copyOfRange(block(32, 4096), 8, 32);
        assertThat(check(shifted, 4096, descriptors)).contains("page 0", "IsWhole");
        Arrays.fill(descriptors, 0, 8, 0);
        assertThat(check(shifted, 4096, descriptors)).isEqualTo("passes");
        assertThat(check(MAPPED, 4096, Arrays.copyOfRange(descriptors, 8, 24))).isEqualTo("passes");
        assertThat(check(MAPPED, 4096, Arrays.copyOfRange(block(32, 4096), 8, 24)))
                .contains("IsAligned");
    }

    @Test
    void aBlockMayGoOnBeyondTheRangeUnderTest() {
        assertThat(check("setup pages=8; mmap len=8 wide=yes", 4096, block(8, 4096)))
                .isEqualTo("passes");
    }

    @Test
    void aHugetlbPageHasManyDescriptors() {
        assertThat(check("setup pages=2 hugetlb=4; mmap len=2", 4096, block(32, 4096)))
                .isEqualTo("passes");
        assertThat(check("setup pages=2 hugetlb=4; mmap", 4096, block(32, 4096)))
                .contains("wrong PTE", "page 1:");
    }

    /** Bit 0 is valid, 2 tagged and 56 special. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            mmap, 0, ProgramReadsItsData
            mmap mte=yes, 0 2, ProgramReadsItsData ProgramReadsItsTags
            mmap, 0 56, ZeroPageReadsZero
            mmap map=shared, 0, SharedPteMapsFilePage
            mmap mte=yes, 20, NoLostData NoLostTags
            mmap map=shared, , NoLostData
            mmap, , EmptyEntryReadsZero
            mmap prot=none, 0, ''
            """)
    void aReadTestsTheInvariantForWhereItsPageWas(String calls, String set, String invariants) {
        PageTables tables = tables("setup; " + calls, 4096, set == null ? 0 : bits(set));
        ReadInvariants reads = new ReadInvariants(tables.descriptors(), tables.memory(), 0, 4096);
        Call read = Call.of(CallType.READ);
        List<String> reached = new ArrayList<>();
        reads.countInvariantsTestedBy(read, reached::add);
        reads.countInvariantsTestedBy(read.with(Arg.MM, 1), reached::add);
        assertThat(String.join(" ", reached)).isEqualTo(invariants);
        assertThat(reads.remarkOnWrongRead(read, new Violation.Mismatch(Violation.Kind.LOST_DATA, 0, 0, 0, List.of())))
                .contains(invariants.split(" ")[0]);
    }

    @Test
    void theEntriesOfAHugetlbPageAgreeWhenTheyAreNotValid() {
        String huge = "setup pages=2 hugetlb=4; mmap len=2";
        long[] entries = LongStream.of(block(32, 4096)).map(bits -> bits & ~1).toArray();
        assertThat(check(huge, 4096, entries)).isEqualTo("passes");
        assertThat(check(huge, 4096, Arrays.copyOf(entries, 31))).contains("HugetlbEntriesAgree", "page 1");
        entries[0] = 0;
        assertThat(check(huge, 4096, entries)).contains("HugetlbEntriesAgree", "page 0");
        assertThat(check("setup hugetlb=4 unchecked=yes", 4096, entries)).contains("HugetlbEntriesAgree");
        assertThat(check(MAPPED, 4096, entries)).isEqualTo("passes");
    }
}
