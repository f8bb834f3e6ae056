package dev.pagetwin.checker.linux.oracle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Baseline;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.guest.vm.Traces;
import dev.pagetwin.checker.linux.triage.BaselineCheck;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The reports in this file are made up, in the formats of Linux 6.1 to 7.3. */
class CrashesTest {
    private static final String SYMBOLS = "ffff800000001000 T inner\ngarbage\nffff800000002000 t __arm64_sys_demo\n";

    private static Failure find(Trace trace) {
        return Crashes.find(trace, 7, new Symbols(SYMBOLS)::stack);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            WARNING: CPU: 0 PID: 71 at mm/demo.c:12 demo+0x1c/0x40 | WARNING in demo
            WARNING: mm/demo.c:12 at demo+0x1c/0x40, CPU#0: init/71 | WARNING in demo
            [    1.500000][   T71] WARNING: CPU: 0 PID: 71 at mm/demo.c:12 demo.isra.0+0x1c/0x40 | WARNING in demo
            page dumped because: VM_WARN_ON_FOLIO(demo) | WARNING in inner
            page dumped because: VM_BUG_ON_PAGE(demo) | BUG in inner
            kernel BUG at mm/demo.c:12! | BUG in inner
            mm/demo.c:12: bad pmd 0000000000001234. | bad pmd
            Unable to handle kernel paging request at virtual address ffff000000001234 | oops in inner
            Internal error: Oops: 0000000096000004 [#1] SMP | oops in inner
            BUG: Bad page state in process init  pfn:41234 | BUG: Bad page state
            BUG: Bad rss-counter state mm:abcd1234 type:MM_ANONPAGES val:1 | BUG: Bad rss-counter state
            BUG: KASAN: use-after-free in demo+0x1c/0x40 | BUG: KASAN: use-after-free in demo
            BUG kmalloc-128 (Not tainted): Right Redzone overwritten | BUG kmalloc-128
            pagealloc: memory corruption | pagealloc: memory corruption
            UBSAN: shift-out-of-bounds in mm/demo.c:12:3 | UBSAN: shift-out-of-bounds in mm/demo.c
            demo: Bad swap file entry 00000123 | demo: Bad swap file entry
            demo: Bad swap file entry c00000000000123 | demo: Bad swap file entry
            WARNING: possible recursive locking detected | WARNING: possible recursive locking detected
            Kernel panic - not syncing: demo | Kernel panic - not syncing: demo
            """)
    void aTitleHasNoAddressOrProcess(String line, String title) {
        Failure failure = find(Traces.printed("booted\n" + line + "\npc : inner+0x8/0x20\nlr : outer+0x4/0x10\n"));
        assertThat(failure.title()).isEqualTo(title);
        assertThat(failure.call()).isEqualTo(7);
        assertThat(failure.mayBeSecurityBug()).isTrue();
    }

    @Test
    void theFirstReportIsKeptWithoutRegisters() {
        String console = "BUG: first\nx29: 0\nsp : 0\n inner+0x8/0x20\n---[ end trace 0 ]---\nBUG: second\n";
        assertThat(find(Traces.printed(console)).detail()).isEqualTo("BUG: first\n inner+0x8/0x20");
    }

    private static String dump(String message, String caller) {
        return message + """
                CPU: 0 UID: 0 PID: 42 Comm: init Not tainted 6.12.1 #1
                Hardware name: demo
                Call trace:
                 show_stack+0x14/0x1c (C)
                 dump_stack_lvl+0x58/0x74
                 dump_stack+0x14/0x1c
                 %s+0x3c/0x16c
                 outer+0x4/0x10
                """.formatted(caller);
    }

    @Test
    void aStackDumpIsNamedByItsCallerUnlessItBelongsToAReport() {
        String dump = dump("", "demo.isra.0");
        for (String console : new String[] {dump, dump.replaceAll("(?m)^", "[    1.500000][   T42] ")}) {
            Failure failure = find(Traces.printed(console + "later\n"));
            assertThat(failure.title()).isEqualTo("stack dump in demo");
            assertThat(failure.detail()).isEqualTo(console.strip());
            assertThat(Failure.parseTitle(failure.source(), failure.title())).matches(failure::sameAs);
        }
        assertThat(find(Traces.printed(dump("BUG: demo\n", "inner"))).title()).isEqualTo("BUG: demo");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            name failslab, interval 1, probability 0, space 0, times 1 | inner
            init: page allocation failure: order:0, mode:0xcc0(GFP_KERNEL) | inner
            __kmem_cache_create_args(demo) failed with error -12 | inner
            percpu: allocation failed, size=8 | inner
            init invoked oom-killer: order=0 | inner
            GUP no longer grows the stack in init | inner
            FAULT_FLAG_ALLOW_RETRY missing 80 | inner
            reworded | should_fail_ex
            reworded | warn_alloc
            reworded | dump_header
            """)
    void aProvokedStackDumpIsNoFailureAndHidesNoOther(String message, String caller) {
        String provoked = dump(message + "\n", caller);
        assertThat(find(Traces.printed(provoked + provoked))).isNull();
        assertThat(find(Traces.printed(provoked + dump("", "demo"))).title()).isEqualTo("stack dump in demo");
    }

    @Test
    void ordinaryMessagesAreNoCrash() {
        assertThat(find(Traces.printed("Adding 64k swap\ndemo: DEBUG: on\npage dumped because: demo\n")))
                .isNull();
    }

    @Test
    void aLoopIsNamedByItsSystemCallAndASleepByItsFunction() {
        Failure spins = find(Traces.stalled("", 0xffff800000001010L, 0xffff800000002008L, 0x4000));
        assertThat(spins.text()).startsWith("stall in demo at call 7: no return");
        assertThat(spins.detail()).isEqualTo(" inner+0x10\n __arm64_sys_demo+0x8\n 0x4000\n");
        assertThat(find(Traces.stalled("[<0>] __arm64_sys_demo+0x8/0x20\n")).text())
                .isEqualTo("stall in __arm64_sys_demo at call 7: a call sleeps forever");
    }

    @ParameterizedTest
    @CsvSource({"&a->lock#2, b_mutex", "b_mutex, &a->lock"})
    void aReportOfLockdepIsNamedByItsLocksInEitherOrder(String wanted, String held) {
        String lock = "ffff000000001234 (%s){+.+.}-{2:2}, at: demo+0x8/0x20\n";
        String console = "WARNING: possible demo\n" + lock.formatted(wanted) + lock.formatted(held);
        assertThat(find(Traces.printed(console)).title()).isEqualTo("WARNING: possible demo at &a->lock and b_mutex");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            BUG: scheduling while atomic: init/47/0x00000002 | BUG: scheduling while atomic
            BUG: scheduling while atomic: kworker/u4:1/9/0x00000002 | BUG: scheduling while atomic
            BUG: spinlock recursion on CPU#1, init/47 | BUG: spinlock recursion
            BUG: soft lockup - CPU#1 stuck | BUG: soft lockup
            BUG: using demo() in preemptible [00000001] code: my test/47 | BUG: using demo() in preemptible code
            BUG: workqueue leaked demo: kworker/0:1[9] | BUG: workqueue leaked demo
            WARNING: init/47 still has locks held! | WARNING: a task still has locks held!
            """)
    void aTitleHasNoTaskAndABaselineWithOneStillMatches(String line, String title, @TempDir Path directory) {
        assertThat(find(Traces.printed(line + "\n")).title()).isEqualTo(title);
        Output.write(directory.resolve("baseline"), line + "\n" + title + "\n");
        assertThat(Baseline.read(directory.resolve("baseline"), BaselineCheck::check)
                        .signatures())
                .containsExactly(title);
    }

    /** The consoles were recorded from Linux 6.12, with bugs of our own seeded in munlock(). */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            warn        | WARNING in seeded_bug
            bug         | BUG in seeded_bug
            oops        | oops in seeded_bug
            schedule    | BUG: scheduling while atomic
            might-sleep | BUG: sleeping function called from invalid context at mm/mlock.c
            bad-page    | BUG: Bad page state
            rss-counter | BUG: Bad rss-counter state
            page-tables | BUG: non-zero pgtables_bytes on freeing
            vm-bug      | BUG in seeded_bug
            vm-warn     | WARNING in seeded_bug
            dump-stack  | stack dump in seeded_bug
            panic       | Kernel panic - not syncing: seeded by
            """)
    void aRecordedConsoleHasOneIdentityInAnyTask(String name, String title) throws IOException {
        try (InputStream file = CrashesTest.class.getResourceAsStream("consoles/" + name + ".txt")) {
            String console = new String(file.readAllBytes(), StandardCharsets.US_ASCII);
            String elsewhere = console.replaceAll("\\binit\\b", "kworker/1:2")
                    .replaceAll("\\b(41|4096)\\b", "8192")
                    .replace("CPU: 0", "CPU: 1")
                    .replace("ffffff80", "ffffff81");
            Failure failure = find(Traces.printed(console));
            assertThat(failure.title()).isEqualTo(title);
            assertThat(failure.text()).containsOnlyOnce(title);
            assertThat(elsewhere).isNotEqualTo(console);
            assertThat(find(Traces.printed(elsewhere)).identity()).isEqualTo(failure.identity());
        }
    }
}
