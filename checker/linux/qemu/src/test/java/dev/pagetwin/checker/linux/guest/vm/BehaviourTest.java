package dev.pagetwin.checker.linux.guest.vm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.guest.observe.Behaviour;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how the executor's messages become differences between two kernels. */
class BehaviourTest {
    private static final Program OBSERVE = Program.parse("setup; observe");

    private static final String FILES = """
            \frange
            100000000 1000 0
            \fsmaps
            00400000-00408000 r-xp 00000000 00:02 7 /init
            Rss:      32 kB
            100000000-100004000 rw-s 00000000 00:01 1025 /memfd:file (deleted)
            Rss:      16 kB
            Swap:      0 kB
            VmFlags: rd wr sh
            \fstatus
            Pid:\t40
            VmLck:\t64 kB
            \fvmstat
            nr_free_pages 900
            pswpout 14
            \fmemory.current
            8192
            \fhugepages-32kB
            \fhugepages-64kB
            split 1
            \ffile
            st_blocks 32
            SEEK_HOLE 0-3""";

    private static final long PTE = 0x0008_0000_4123_4443L;
    private static final long PAGEMAP = 1L << 63 | 0x41234;

    private static Behaviour behaviour(String files, long pte, long pagemap, long swappedBefore) {
        return behaviour(OBSERVE, files, pte, pagemap, swappedBefore);
    }

    private static Behaviour behaviour(Program program, String files, long pte, long pagemap, long swappedBefore) {
        Trace trace = new Trace();
        trace.add(Protocol.Message.TEXT, 1, ByteBuffer.wrap(files.getBytes(StandardCharsets.US_ASCII)));
        trace.add(Protocol.Message.RESULT, 1, words(0, 0, 0, 0));
        trace.add(Protocol.Message.PAGE_TABLES, 1, words(pte));
        long[] page = {pagemap, 0, 1, 1, 0, 0};
        trace.add(
                Protocol.Message.PAGE_STATES,
                1,
                words(LongStream.range(0, Protocol.SAMPLES)
                        .flatMap(_ -> LongStream.of(page))
                        .toArray()));
        return Behaviour.of(program, trace, 1, Map.of("pswpout in vmstat", swappedBefore));
    }

    @ParameterizedTest
    @CsvSource({"0, 3", "4, 0", "9, 3"})
    void whetherAHugetlbPageIsSharedCountsOnlyInAPmdTable(int order, int differences) {
        Program program = Program.parse("setup hugetlb=" + order + "; observe");
        Behaviour shared = behaviour(program, FILES.replace("Rss", "Shared_Hugetlb"), PTE, PAGEMAP, 10);
        Behaviour own = behaviour(program, FILES.replace("Rss", "Private_Hugetlb"), PTE, PAGEMAP | 1L << 56, 10);
        assertThat(shared.differencesFrom(own)).hasSize(differences);
    }

    private static ByteBuffer words(long... words) {
        ByteBuffer bytes = Protocol.buffer(new byte[words.length * Long.BYTES]);
        bytes.asLongBuffer().put(words);
        return bytes;
    }

    private static List<String> differences(Behaviour now) {
        return now.differencesFrom(behaviour(FILES, PTE, PAGEMAP, 10)).stream()
                .map(Object::toString)
                .toList();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            64 kB       | 128 kB      | VmLck in status of A is 128 kB, was 64 kB
            ' 0 kB'     | 4 kB        | Swap in smaps of A is 4 kB, was 0
            100004000   | 100002000   | maps of A is 0-1 rw-s at 0, was 0-3 rw-s at 0
            rd wr sh    | rd wr sh lo | VmFlags in smaps of A is rd wr sh lo, was rd wr sh
            pswpout 14  | pswpout 10  | pswpout in vmstat is 0, was +4
            8192        | 4096        | memory.current is +4096, was +8192
            split 1     | split 2     | split in hugepages-64kB is +2, was +1
            0-3         | 0-0 2-3     | SEEK_HOLE of the file is 0-0 2-3, was 0-3
            st_blocks 3 | st_blocks 1 | st_blocks of the file is 12, was 32
            """)
    void reportsEachFile(String was, String now, String difference) {
        assertThat(differences(behaviour(FILES.replace(was, now), PTE, PAGEMAP, 10)))
                .containsExactly(difference);
    }

    @ParameterizedTest
    @CsvSource({
        "32 kB, 36 kB",
        "1025, 1026",
        "pages 900, pages 800",
        "Pid:\t40, Pid:\t41",
        "nr_free, 'brand_new 0\nnr_free'"
    })
    void ignoresValuesThatAHarmlessPatchChanges(String was, String now) {
        assertThat(FILES).contains(was);
        assertThat(differences(behaviour(FILES.replace(was, now), PTE, PAGEMAP, 10)))
                .isEmpty();
    }

    @Test
    void countersStartAtTheProgramAndFramesHaveNoNumber() {
        assertThat(differences(behaviour(FILES.replace("out 14", "out 24"), PTE + 0x1000, PAGEMAP + 1, 20)))
                .isEmpty();
    }

    @Test
    void namesTheBitsOfAPte() {
        assertThat(differences(behaviour(FILES, PTE & ~2 | 1 << 7, PAGEMAP, 10)))
                .containsExactly(
                        "PTE of page 0 in A is valid|user|read-only|young|write|block, was valid|user|young|write");
    }
}
