package dev.pagetwin.checker.linux.oracle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.SoftAssertions.assertSoftly;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.guest.calls.Promise;
import dev.pagetwin.checker.linux.guest.observe.PageState;
import dev.pagetwin.checker.linux.guest.vm.SnapshotTest;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.guest.vm.Traces;
import dev.pagetwin.checker.linux.search.state.AddressSpace;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.state.ValidStartStates;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that each call has its effect on Debian's kernels. The specification lets many do nothing, so no check would
 * notice if they did.
 */
@Tag("qemu")
class CallEffectsTest {
    /** The features that some version lacks. */
    private static final String MISSING = """
            6.1 6.12 7.3 | allocation failures
            6.1 6.12 7.3 | I/O errors
            6.1 6.12 7.3 | store-only tag checks
            6.1      7.3 | leaving userfaultfd WP mode
            6.1 6.12     | PROT_MTE on hugetlb
            6.1 6.12     | KVM guests on hugetlb
            6.1 6.12     | a minimum folio order (ext4 with 64 KB blocks)
            6.1 6.12     | RWF_DONTCACHE
            6.1 6.12     | THP for read-only files
            6.1 6.12     | zswap
            6.1 6.12     | storing in zswap
            6.1 6.12     | guard regions
            6.1          | mTHP
            6.1          | udmabuf
            6.1          | MAP_DROPPABLE
            6.1          | userfaultfd WP
            6.1          | asynchronous userfaultfd WP
            6.1          | KVM guests with tags
            6.1          | UFFDIO_MOVE
            6.1          | UFFDIO_POISON
            """;

    /** The calls before, the call, those after it, and a line of {@link #evidence} that is there only with the call. */
    private static final String EFFECTS = """
            EIGHT | madvise.pageout len=8 | | Swap: +32 kB
            EIGHT | process-madvise len=8 | | Swap: +32 kB
            EIGHT | madvise.cold len=8 | | Referenced: +0 kB\\nAnonymous: +32 kB
            EIGHT; madvise.pageout len=8 | madvise.willneed len=8 | | SwapCached: +32 kB
            setup; mmap map=shared | madvise.populate-read | | st_blocks 8
            setup pages=8; mmap len=8 | madvise.populate-write len=8 | | Anonymous: +32 kB
            EIGHT | madvise.hugepage | | VmFlags:.* hg .*
            EIGHT | madvise.nohugepage | | VmFlags: rd wr mr mw me ac nh.*
            EIGHT | ksm len=8 | store | cow_ksm 1
            EIGHT; ksm len=8 | madvise.unmergeable len=8 | | cow_ksm 8
            setup pages=512; mmap len=512; store | collapse len=512 | | AnonHugePages: +2048 kB
            setup pages=512; mmap len=512 | thp order=9 | store | AnonHugePages: +2048 kB
            setup pages=512; mmap len=512; madvise.hugepage len=512; store len=512 data=1; sleep wait=50000; split\
             | khugepaged | | thp_collapse_alloc 1
            setup pages=512 order=9; mmap len=512; store | split | | thp_split_page 1
            EIGHT | soft-offline | | HardwareCorrupted: +4 kB
            EIGHT | migrate len=8 node=1 | | pgmigrate_success 8
            EIGHT | inspect walk=clear_refs | | Referenced: +0 kB\\nAnonymous: +32 kB
            EIGHT | vmsplice | migrate len=8 node=1 | pgmigrate_success 7
            EIGHT; vmsplice | vmsplice.close | migrate len=8 node=1 | pgmigrate_success 8
            setup | fallocate | | st_blocks 8
            setup file=disk; file.write data=1; mmap map=shared | file.sync | load | Private_Clean: +4 kB
            EIGHT | reclaim len=8 wait=10000 | | Swap: +[1-9]\\d kB
            setup; mmap | cgroup.move | store data=1; madvise.pageout | \\fmemory.swap.current\\n0
            setup; mmap; cgroup.move | cgroup.remove | store data=1; madvise.pageout | \\fmemory.swap.current\\n4096
            setup pages=8; cgroup.move; mmap len=8; store len=8 data=1; cgroup.remove | reclaim len=8 wait=10000 | | Swap: +[1-9]\\d kB
            EIGHT | kswapd | | Swap: +[1-9]\\d kB
            EIGHT | direct-reclaim | | Swap: +32 kB
            setup pages=8 mglru=yes; mmap len=8; store len=8 data=1 | direct-reclaim | | Swap: +32 kB
            setup pages=8 swap=loop slow-io=yes; mmap len=8; store len=8 data=1 | direct-reclaim | | Swap: +32 kB
            EIGHT | memory-hog | | Swap: +[1-9]\\d kB
            setup swap=zram-backed; mmap; store data=1; madvise.pageout | zram.writeback | | bd_stat .* [1-9]
            EIGHT; madvise.pageout len=8 | swapoff | | Anonymous: +32 kB
            EIGHT | zswap zswap=yes | madvise.pageout len=8 | zswpout 8
            setup pages=512 order=9; mmap len=512 | tune knob=thp-zero-page | load | thp_fault_alloc 1
            EIGHT | fork.idle count=200 | | loadavg .* [2-9]\\d\\d
            EIGHT; migrate len=8 node=1 | numa.scan | load | numa_hint_faults [1-9]\\d*
            setup ram=large; mmap mte=yes; stg tag=3 | hibernate | | microseconds \\d{6,7}
            EIGHT | compact | | compact_migrate_scanned [1-9]\\d*
            EIGHT | shrink-slab | | drop_slab 1
            EIGHT | sleep wait=1000000 | | microseconds \\d{7}
            setup unchecked=yes; mmap; store | hwpoison | | HardwareCorrupted: +4 kB
            setup unchecked=yes; mmap; uffd.register | uffd.close | load | fault NONE
            setup unchecked=yes; mmap; uffd.register | uffd.poison | uffd.unregister; load | fault SIGBUS
            setup unchecked=yes pages=2 | file.resize | | st_size 1000
            setup unchecked=yes | file.seal | file.write | fault ERROR
            setup unchecked=yes pages=2; mmap map=shared | remap-file-pages off=1 | store | SEEK_HOLE 1-1
            setup; mmap; uffd.register | uffd.copy | load | fault NONE
            setup; mmap; uffd.register | uffd.zero | load | fault NONE
            setup; file.write; mmap map=shared; uffd.register mode=minor | uffd.continue | load | fault NONE
            setup pages=2; mmap len=2; store; uffd.register va=1 | uffd.move to=1 | load va=1 | fault NONE
            """.replace("EIGHT", "setup pages=8; mmap len=8; store len=8 data=1");

    private static final Map<String, Runner> RUNNERS = new HashMap<>();
    private static final Map<String, Capabilities> FEATURES = new HashMap<>();

    static Stream<String> versions() {
        return Stream.of(
                System.getProperty("pagetwin.kernel.versions", "6.1,6.12,7.3").split(","));
    }

    private static Runner runner(String version) {
        return RUNNERS.computeIfAbsent(version, _ -> new Runner(SnapshotTest.stock(version)));
    }

    private static Capabilities features(String version) {
        return FEATURES.computeIfAbsent(version, _ -> FeatureProbe.features(runner(version)));
    }

    @AfterAll
    static void shutDown() {
        RUNNERS.values().forEach(Runner::close);
    }

    private static Stream<String[]> rows(String table) {
        return table.lines().map(line -> line.split(" *\\| *"));
    }

    private static Trace pass(String version, Program program) {
        Outcome outcome = runner(version).run(program);
        assertThat(outcome.failures()).as("%s", program).isEmpty();
        assertThat(outcome.judgedCalls())
                .as("%s", program)
                .isEqualTo(program.calls().size());
        return outcome.trace();
    }

    private static String read(String version, String path) {
        return runner(version).vm().read(path).allText().strip();
    }

    private static Program then(Program program, String... more) {
        List<Call> calls = new ArrayList<>(program.calls());
        Stream.of(more).map(Call::parse).forEach(calls::add);
        return new Program(program.setup(), calls);
    }

    /** How the last call ended, and what the kernel's files then say. */
    private static String evidence(String version, Program program) {
        int last = program.calls().size();
        Trace trace = pass(version, then(program, "observe view=process", "observe view=system"));
        List<String> parts = new ArrayList<>(List.of(trace.observedText(last + 1), trace.observedText(last + 2)));
        Trace.Completion done = trace.completion(last);
        done.seen().pages().forEach(page -> parts.add("fault " + page.fault()));
        parts.add("microseconds " + (done.end() - done.start()) / 1000);
        parts.add("bd_stat " + read(version, "/sys/block/zram2/bd_stat"));
        parts.add("loadavg " + read(version, "/proc/loadavg"));
        return String.join("\n", parts);
    }

    @ParameterizedTest
    @MethodSource("versions")
    void hasTheExpectedFeatures(String version) {
        assertThat(features(version).missing().keySet())
                .filteredOn(feature -> feature != Feature.TWO_CPUS)
                .containsExactlyInAnyOrderElementsOf(rows(MISSING)
                        .filter(row -> List.of(row[0].split(" ")).contains(version))
                        .map(row -> Feature.named(row[1]))
                        .toList());
    }

    @Test
    void everyCallThatMayDoNothingHasARow() {
        assertThat(rows(EFFECTS).map(row -> Call.parse(row[1]).type()))
                .containsAll(Stream.of(CallType.values())
                        .filter(type -> type.mayReturnError() && type != CallType.OBSERVE)
                        .toList());
    }

    @ParameterizedTest
    @MethodSource("versions")
    void eachCallHasItsEffect(String version) {
        Map<Program, String> controls = new HashMap<>();
        assertSoftly(softly -> rows(EFFECTS).forEach(row -> {
            Program program = Program.parse(String.join(";", row[0], row[1], row[2]));
            if (features(version).missingFeatureFor(program) == null) {
                Pattern line = Pattern.compile("^" + row[3] + "$", Pattern.MULTILINE);
                String without = controls.computeIfAbsent(
                        Program.parse(row[0] + ";" + row[2]), control -> evidence(version, control));
                softly.assertThat(Stream.of(without, evidence(version, program)).map(line.asPredicate()::test))
                        .as("%s without and with %s", row[3], row[1])
                        .containsExactly(false, true);
            }
        }));
    }

    /** Without the registration, the child would read zeroes. After its parent's exit, it does. */
    @ParameterizedTest
    @MethodSource("versions")
    void aChildKeepsItsUserfaultfd(String version) {
        Trace trace = pass(
                version,
                Program.parse("setup unchecked=yes handler=fill pages=3; mmap len=3; uffd.register len=3; "
                        + "fork child=B; fork mm=B child=C; load mm=B; load mm=C va=1; exit; load mm=B va=2"));
        assertThat(Stream.of(5, 6, 8)
                        .map(call -> trace.completion(call)
                                .seen()
                                .pages()
                                .get(0)
                                .content()
                                .get(Content.Field.DATA, 0)))
                .containsExactly(Content.COPIED, Content.COPIED, 0);
    }

    @ParameterizedTest
    @MethodSource("versions")
    void keepsThePromisesOfTheAbi(String version) {
        Promise.ALL.stream()
                .flatMap(promise -> promise.programs().stream())
                .filter(program -> features(version).missingFeatureFor(program) == null)
                .forEach(program -> pass(version, program));
    }

    @ParameterizedTest
    @MethodSource("versions")
    void theLargerGuestsHaveRoomForTheirPaths(String version) {
        Program hibernation = Program.parse("setup ram=large; mmap mte=yes; stg tag=3; hibernate; read");
        assertThat(pass(version, hibernation).completion(3).seen().result() == 0)
                .as("resumed")
                .isEqualTo(!version.equals("6.1"));
        pass(version, Program.parse("setup pages=2 ram=gigantic hugetlb=13; mmap; store granule=255 data=1; read"));
    }

    private static Program swappedOut(String version, String state) {
        AddressSpace space = AddressSpace.of(features(version), State.parse(state));
        return then(space.program(), "madvise.pageout len=4");
    }

    @ParameterizedTest
    @MethodSource("versions")
    void onePageOfAStartStateIsIncompressible(String version) {
        pass(version, then(swappedOut(version, "contents=incompressible"), "read len=4"));
        assertThat(read(version, "/sys/block/zram0/mm_stat"))
                .as("huge_pages_since")
                .endsWith(" 1");
        if (features(version).has(Feature.ZSWAP)) {
            // memory.stat can be two seconds behind.
            String second = "sleep wait=1000000";
            Program program = then(swappedOut(version, "contents=incompressible,zswap=on"), second, second, second);
            assertThat(evidence(version, program).lines().filter(line -> line.startsWith("zswap")))
                    .contains("zswapped 16384", "zswap_incomp 4096");
        }
    }

    @ParameterizedTest
    @MethodSource("versions")
    void everyKindOfAccessAgreesOnNoise(String version) {
        String writes = "vm.write mem.write file.write direct.read dma guest.store";
        String reads = "load vm.read mem.read file.read file.splice direct.write";
        Program program = Program.parse("setup; mmap map=shared; pin");
        int data = Content.NOISE;
        for (String name : (writes + " " + reads).split(" ")) {
            boolean stores = List.of(writes.split(" ")).contains(name);
            Program longer = then(program, name + " granule=77" + (stores ? " data=" + data++ : ""), "read");
            if (features(version).missingFeatureFor(longer) == null) {
                program = longer;
            }
        }
        pass(version, program);
    }

    /** The executor's buffer is a base page, and the granules of a hugetlb page lie far beyond that. */
    @ParameterizedTest
    @MethodSource("versions")
    void directIoIntoAHugetlbPageStaysWithinItsBuffer(String version) {
        Program program = Program.parse("setup hugetlb=9 unchecked=yes; mmap; direct.read granule=255 data=7; read");
        Content read =
                pass(version, program).completion(3).seen().pages().get(0).content();
        assertThat(read.get(Content.Field.DATA, 255)).isEqualTo(7);
    }

    /** Access to the page below a stack gets a notice with a stack dump, except from 6.1. */
    @ParameterizedTest
    @MethodSource("versions")
    void aStackDumpReachesTheConsoleWithItsProgram(String version) {
        Program program = Program.parse("setup unchecked=yes pages=2; mmap va=1 growsdown=yes; vm.read");
        Trace paused = runner(version).pauseAfter(then(program, "observe")).trace();
        for (Trace trace : List.of(paused, pass(version, program))) {
            String unexplained = trace.console().replace("GUP", "");
            assertThat(Crashes.find(Traces.printed(unexplained), 0, _ -> "") != null)
                    .isEqualTo(!version.equals("6.1"));
        }
    }

    /** The plainest state with some values, or null if the kernel has none. */
    private static StartState startState(String version, String values) {
        return new ValidStartStates(features(version)).nearestWith(StartState.DEFAULT, StartState.valuesIn(values));
    }

    private static List<PageState> pagesIn(String version, State state) {
        AddressSpace space = AddressSpace.of(features(version), state);
        Program program = space.programFollowedBy(space.observationCalls(false)).followedBy(space.readBackCalls());
        return PageState.of(
                program, pass(version, program), space.program().calls().size() + 1);
    }

    @ParameterizedTest
    @MethodSource("versions")
    void khugepagedCollapsesToMthp(String version) {
        for (String folio : features(version).has(Feature.MTHP) ? List.of("mthp", "contpte") : List.<String>of()) {
            State pending = new State(startState(version, "khugepaged=pending,folio=" + folio));
            State collapsed = new State(startState(version, "khugepaged=collapsed,folio=" + folio));
            assertThat(pagesIn(version, pending)).noneMatch(page -> page.has("thp"));
            for (State state : List.of(pending.then(Move.parse("khugepaged")), collapsed)) {
                assertThat(pagesIn(version, state))
                        .as("%s", state)
                        .hasSize(3)
                        .allMatch(page -> page.has("thp") == version.startsWith("7.") && !page.has("block"));
            }
        }
    }

    /** The first value of each row must show. */
    @ParameterizedTest
    @MethodSource("versions")
    void halvesDifferAndHugetlbHasItsPteValues(String version) {
        String states = """
                half=ptes,ptes=clean,side=lower
                half=ptes,ptes=old
                half=place,place=swap
                half=sharing,sharing=forked
                half=vma,vma=uffd-wp,folio=contpte
                half=contents,contents=none
                half=tags
                half=backing,backing=shared
                half=folio,folio=two-blocks
                ptes=clean,folio=hugetlb-contpte,backing=shared
                ptes=write-notify,folio=hugetlb-contpte
                ptes=hw-dirty,folio=hugetlb-contpte
                ptes=hw-dirty,folio=hugetlb-pmd
                """;
        assertSoftly(softly -> states.lines().forEach(values -> {
            StartState start = startState(version, values);
            if (start != null) {
                Dimension.Value value = StartState.valuesIn(values).get(0);
                List<PageState> pages = pagesIn(version, new State(start));
                softly.assertThat(start.countsAsTestOf(value)
                                && start.confirmedBy(pages).contains(value))
                        .as("%s: %s", start, pages)
                        .isTrue();
            }
        }));
    }
}
