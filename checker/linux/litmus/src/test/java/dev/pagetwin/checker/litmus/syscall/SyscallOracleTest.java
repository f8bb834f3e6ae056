package dev.pagetwin.checker.litmus.syscall;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.litmus.syscall.Observation.Access;
import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** For each rule, an observation that the oracle accepts and one that it rejects. */
class SyscallOracleTest {
    /** Page 0 is anonymous, page 1 maps the file, page 2 is untagged and empty, and page 3 is a hole. */
    private static final String START = "setup pages=4 ram=large; mmap mte=yes; store data=5; stg tag=3;"
            + "mmap va=1 map=shared mte=yes; store va=1 data=6; stg va=1 tag=4; mmap va=2;";

    /** Calls | accepted | rejected | kind. An observation follows a colon; the last call gets the one under test. */
    private static final String RULES =
            """
            load | data 5 | data 0 | LOST_DATA
            load granule=1 | data 0 | data 5 | WRONG_DATA
            ldg | tag 3 | tag 0 | LOST_TAGS
            ldg va=2 | tag 0 | tag 3 | WRONG_TAGS
            read | data 5 tag 3 | data 5 | LOST_TAGS
            coredump | returns 1 data 5 tag 3 | returns 1 data 5 | LOST_TAGS
            coredump | returns 1 data 5 tag 3 | ERROR | WRONG_FAULT
            coredump va=2 | ok | returns 1 | WRONG_RESULT
            coredump fail-nth=1 | ERROR, returns 1, returns 1 tag 3 | returns 1 tag 4 | WRONG_TAGS
            checked-load tag=3 | ok | TAG_CHECK | WRONG_FAULT
            checked-load va=2 tag=3 | ok | TAG_CHECK | WRONG_FAULT
            mmap va=3 map=shared; checked-load va=3 tag=3 | ok | TAG_CHECK | WRONG_FAULT
            mprotect prot=rx; load | data 5 | SIGSEGV | WRONG_FAULT
            mprotect prot=rx; store | SIGSEGV | ok | WRONG_FAULT
            mmap va=1 mte=yes; mremap len=2 shrink=1; load va=1 | SIGSEGV | data 0 | WRONG_FAULT
            mmap va=1 mte=yes; mremap len=2 shrink=1; ldg | tag 3 | tag 0 | LOST_TAGS
            mmap va=1 mte=yes; mremap len=2 to=2 shrink=1; ldg va=2 | tag 3 | tag 0 | LOST_TAGS
            mmap va=1 mte=yes; mremap len=2 to=2 shrink=1; load va=3 | SIGSEGV | data 0 | WRONG_FAULT
            checked-load tag=2 | TAG_CHECK | ok | WRONG_FAULT
            load va=3 | SIGSEGV | ok | WRONG_FAULT
            store | ok | SIGBUS | WRONG_FAULT
            store data=7 fail-nth=1: SIGBUS; load | data 5 | data 7 | WRONG_DATA
            store len=2 data=7 vary=by-page; load va=1 | data 8 | data 7 | WRONG_DATA
            stg granules=32 vary=by-granule; ldg granule=16 | tag 1 | tag 0 | LOST_TAGS
            vm.write data=7; vm.read | data 7 | data 5 | WRONG_DATA
            vm.read | data 5 | ERROR | WRONG_FAULT
            mem.write data=7; mem.read | data 7 | data 5 | WRONG_DATA
            mem.write data=7; ldg | tag 3 | tag 0 | LOST_TAGS
            direct.write | data 5 | data 0 | LOST_DATA
            direct.read granule=1 data=7; load granule=1 | data 7 | data 0 | LOST_DATA
            direct.read granule=1 data=7; load | data 0 | data 5 | WRONG_DATA
            direct.read data=7; ldg | tag 3 | tag 0 | LOST_TAGS
            mprotect prot=ro; direct.read data=7 | ERROR | ok | WRONG_FAULT
            mem.read | data 5 | ERROR | WRONG_FAULT
            mprotect prot=ro; ptrace.poke tag=7; ptrace.peek | tag 7 | tag 3 | WRONG_TAGS
            pin; dma data=7; unpin; load | data 7 | data 5 | WRONG_DATA
            guest.stg va=2 tag=7; guest.ldg va=2 | tag 7 | tag 0 | LOST_TAGS
            guest.stg va=2 tag=7; ldg va=2 | tag 0 | tag 7 | WRONG_TAGS
            guest.stg va=2 tag=7; mprotect va=2 mte=yes; ldg va=2 | tag 7 | tag 0 | LOST_TAGS
            guest.poke tag=7; fork child=B; guest.peek mm=B | tag 7 | tag 3 | WRONG_TAGS
            guest.store data=7; load | data 7 | data 5 | WRONG_DATA
            guest.store data=7 log=yes | ok | ERROR | WRONG_FAULT
            mprotect prot=ro; guest.stg tag=7 | ERROR | ok | WRONG_FAULT
            guest.poke tag=7 log=yes | ERROR | ok | WRONG_FAULT
            guest.poke tag=7 log=yes: ERROR; ldg | tag 3 | tag 7 | WRONG_TAGS
            guest.stg va=2 tag=7; guest.peek-range va=2 | tag 7 | tag 0 | LOST_TAGS
            guest.peek-range va=3 | ERROR | ok | WRONG_FAULT
            guest.poke-range len=3 tag=7 vary=by-page; guest.ldg va=2 granule=255 | tag 9 | tag 7 | WRONG_TAGS
            guest.poke-range len=2 log=yes | ERROR | ok | WRONG_FAULT
            mprotect prot=ro; guest.poke-range len=2 | ERROR | ok | WRONG_FAULT
            guest.poke-range tag=7 cut=yes: ERROR; ldg | tag 3, tag 0 | tag 9 | WRONG_TAGS
            guest.peek-range cut=yes: ERROR; ldg | tag 3 | tag 0 | LOST_TAGS
            [hugetlb=4] guest.ldg | tag 3 | tag 0 | LOST_TAGS
            guest.refusal | returns -22 | ok | WRONG_RESULT
            guest.refusal flaw=no-slot | returns -14 | returns -22 | WRONG_RESULT
            guest.refusal flaw=logging | returns -16 | returns -22 | WRONG_RESULT
            ptrace.peek-range | tag 3 | tag 0 | LOST_TAGS
            stg va=1 tag=3; ptrace.peek-range len=2 | tag 3 | ERROR | WRONG_FAULT
            mmap; ptrace.peek-range len=2 | ERROR | ok | WRONG_FAULT
            mprotect va=1 prot=ro; ptrace.poke-range va=1 | ERROR | ok | WRONG_FAULT
            ptrace.poke-range len=2 granule=1 tag=7; ldg | tag 3 | tag 7 | WRONG_TAGS
            ptrace.poke-range len=2 granule=1 tag=7; ldg va=1 | tag 7 | tag 4 | WRONG_TAGS
            mte.state enable=yes checks=both include=2 across=fork | returns 23 | ok | WRONG_RESULT
            mte.state enable=yes checks=both include=2 across=exec | ok | returns 23 | WRONG_RESULT
            mte.state tco=yes across=handler show=tco | ok | returns 1 | WRONG_RESULT
            mte.state tco=yes across=sigreturn show=tco | returns 1 | ok | WRONG_RESULT
            mte.state show=generated-tags | returns 1 | ok | WRONG_RESULT
            mte.state include=6 show=generated-tags | returns 6 | returns 7 | WRONG_RESULT
            mte.state across=exec show=initial-tags | ok | returns 1 | WRONG_RESULT
            mte.state show=hwcap | returns 1 | ok | WRONG_RESULT
            mte.state checks=async show=async-faults across=exec | returns 1 | ok | WRONG_RESULT
            mte.state checks=async show=async-faults tco=yes | ok | returns 1 | WRONG_RESULT
            mte.state show=preferred preferred=sync | returns 2 | returns 1 | WRONG_RESULT
            mte.state show=boot-preferred | returns 1 | returns 2 | WRONG_RESULT
            mte.pointer in=shmat tag=2 | ok | returns 1 | WRONG_RESULT
            mte.refusal of=poke-short | returns 5 | returns -14 | WRONG_RESULT
            mte.refusal of=undumpable | returns -1 | ok | WRONG_RESULT
            mte.state store-only=yes across=fork | returns 524288 | ok | WRONG_RESULT
            mte.state store-only=yes across=exec | ok | returns 524288 | WRONG_RESULT
            mte.refusal of=store-only | returns -22, returns 1 | ok | WRONG_RESULT
            mte.access | returns 1 | ok | WRONG_RESULT
            mte.pointer in=mremap tag=2 | returns 1 | ok | WRONG_RESULT
            mte.pointer in=mremap-to tag=2 | ok | returns 1 | WRONG_RESULT
            mte.pointer in=mremap-to | returns 1 | ok | WRONG_RESULT
            mte.refusal | returns -22 | ok | WRONG_RESULT
            mte.refusal of=peek-untagged | returns -5, returns -95 | ok | WRONG_RESULT
            mte.refusal of=peek-hole | returns -5 | returns -95 | WRONG_RESULT
            mte.refusal of=iovec | returns -14 | returns -5 | WRONG_RESULT
            mprotect va=3 error=ENOMEM | returns -12 | ok | WRONG_RESULT
            mlock va=3 error=ENOMEM | returns -12 | ok | WRONG_RESULT
            mremap to=0 grow=1 error=ENOMEM | returns -12 | ok | WRONG_RESULT
            munmap; mremap to=0 grow=1 error=EFAULT | returns -14 | returns -12 | WRONG_RESULT
            mlock; madvise.dontneed error=EINVAL: returns -22; load | data 5 | data 0 | LOST_DATA
            madvise.free va=1 error=EINVAL | returns -22 | ok | WRONG_RESULT
            madvise.wipeonfork va=1 error=EINVAL | returns -22 | ok | WRONG_RESULT
            mlock; madvise.guard-install error=EINVAL | returns -22 | ok | WRONG_RESULT
            madvise.remove error=EINVAL | returns -22 | ok | WRONG_RESULT
            mmap map=private; madvise.remove error=EACCES | returns -13 | returns -22 | WRONG_RESULT
            uffd.register mode=minor error=EINVAL | returns -22 | ok | WRONG_RESULT
            mmap | ok | returns -12 | WRONG_RESULT
            mmap; load | data 0 | data 5 | WRONG_DATA
            mmap map=private; store data=7; file.read | data 6 | data 7 | WRONG_DATA
            mmap map=private; file.write data=7; load | data 6, data 7 | data 0 | LOST_DATA
            mmap map=droppable; store data=7; load | data 7, data 0 | data 5 | WRONG_DATA
            munmap; load | SIGSEGV | data 5 | WRONG_FAULT
            mmap noreserve=yes; load | data 0 | data 5 | WRONG_DATA
            munmap.all; load va=2 | SIGSEGV | ok | WRONG_FAULT
            mlock; munmap.all | ok | returns 1 | WRONG_RESULT
            mmap va=3 wide=yes; mremap.far va=3 | ok | returns -12 | WRONG_RESULT
            mmap va=3 wide=yes; store va=3 data=7; mremap.far va=3; load va=3 | data 7 | data 0 | LOST_DATA
            mprotect prot=ro; store | SIGSEGV | ok | WRONG_FAULT
            mprotect prot=none; mprotect; ldg | tag 3 | tag 0 | LOST_TAGS
            mremap to=3; read va=3 | data 5 tag 3 | data 5 | LOST_TAGS
            mmap len=3; store len=3 data=1 vary=by-page; mremap va=1 len=2 to=0; load va=1 | data 3 | data 2 | WRONG_DATA
            mremap to=3; load | SIGSEGV | ok | WRONG_FAULT
            mremap to=3 dontunmap=yes; load | data 0 | data 5 | WRONG_DATA
            mremap va=2 to=2 grow=1; load va=3 | data 0 | SIGSEGV | WRONG_FAULT
            mlock | ok | returns -12 | WRONG_RESULT
            mlock len=3; munlock; vmlck | returns 2 | returns 3 | WRONG_VMLCK
            mlock; fork child=B; vmlck mm=B | returns 0 | returns 1 | WRONG_VMLCK
            fork child=B; store data=7; exit; load mm=B | data 5 | data 7 | WRONG_DATA
            fork child=B; stg va=1 tag=7; ldg mm=B va=1 | tag 7 | tag 4 | WRONG_TAGS
            madvise.dontneed; ldg | tag 0 | tag 3 | WRONG_TAGS
            madvise.dontneed va=1; load va=1 | data 6 | data 0 | LOST_DATA
            madvise.dontneed len=4 | returns -12 | ok | WRONG_RESULT
            mlock; madvise.dontneed-locked; load | data 0 | data 5 | WRONG_DATA
            madvise.free; read | data 5 tag 3, data 0 tag 0 | data 0 tag 3 | WRONG_TAGS
            madvise.free; ldg: tag 0; load | data 0 | data 5 | WRONG_DATA
            madvise.free; load: data 0; load | data 0 | data 5 | WRONG_DATA
            madvise.free; store data=7; load | data 7 | data 0 | LOST_DATA
            madvise.dontfork; fork child=B; load mm=B | SIGSEGV | data 5 | WRONG_FAULT
            madvise.dontfork; madvise.dofork; fork child=B; load mm=B | data 5 | SIGSEGV | WRONG_FAULT
            madvise.wipeonfork; fork child=B; load mm=B | data 0 | data 5 | WRONG_DATA
            madvise.wipeonfork; madvise.keeponfork; fork child=B; load mm=B | data 5 | data 0 | LOST_DATA
            madvise.guard-install; load | SIGSEGV | ok | WRONG_FAULT
            madvise.guard-install; madvise.guard-remove; load | data 0 | data 5 | WRONG_DATA
            madvise.remove va=1; file.read | data 0 | data 6 | WRONG_DATA
            punch; ldg va=1 | tag 0 | tag 4 | WRONG_TAGS
            punch granule=1; read va=1 | data 6 tag 4 | data 6 | LOST_TAGS
            mmap map=private; store data=7; punch; load | data 7 | data 0 | LOST_DATA
            mmap map=private; store data=7; truncate; load | data 0 | data 7 | WRONG_DATA
            file.write data=7; read va=1 | data 7 tag 4 | data 7 | LOST_TAGS
            file.splice | data 6 | data 0 | LOST_DATA
            [sealed=yes] file.udmabuf | data 6, ERROR | data 0 | LOST_DATA
            file.write | ok | ERROR | WRONG_FAULT
            uffd.register va=2; load va=2 | SIGBUS, ok | SIGSEGV | WRONG_FAULT
            uffd.register; load | data 5 | SIGBUS | WRONG_FAULT
            uffd.register va=2; uffd.unregister va=2; load va=2 | ok | SIGBUS | WRONG_FAULT
            uffd.register mode=wp; uffd.protect wp=yes; store | SIGBUS | ok | WRONG_FAULT
            uffd.register mode=wp; uffd.protect wp=yes; uffd.protect; store | ok | SIGBUS | WRONG_FAULT
            uffd.register va=2; uffd.register va=2 mode=wp; load va=2 | ok | SIGBUS | WRONG_FAULT
            uffd.register mode=wp; uffd.protect wp=yes; uffd.register mode=wp; store | SIGBUS | ok | WRONG_FAULT
            uffd.register mode=wp; uffd.protect wp=yes; uffd.register ends-wp=yes; uffd.register mode=wp; store | ok, SIGBUS | SIGSEGV | WRONG_FAULT
            uffd.register mode=wp; uffd.protect wp=yes; uffd.unregister; uffd.register mode=wp; store | ok | SIGBUS | WRONG_FAULT
            PROTECT; store va=2 | ok, SIGBUS | SIGSEGV | WRONG_FAULT
            PROTECT; uffd.protected len=3 | returns 2, returns 3 | returns 1 | WRONG_RESULT
            PROTECT; uffd.protected len=3: returns 3; uffd.protect va=2 wp=yes; split va=2; store va=2 | SIGBUS | ok | WRONG_FAULT
            PROTECT; uffd.protected len=3: returns 2; store va=2 | ok | SIGBUS | WRONG_FAULT
            PROTECT; madvise.populate-write; uffd.protected | returns 1 | ok | WRONG_RESULT
            [tracking=unpopulated] PROTECT; store va=2 | SIGBUS | ok | WRONG_FAULT
            [tracking=async] PROTECT; store | ok | SIGBUS | WRONG_FAULT
            [tracking=async] PROTECT; stg; store va=1; uffd.protected len=3 | returns 1 | returns 2 | WRONG_RESULT
            [tracking=async] PROTECT; load va=2; mprotect; uffd.protected len=3 | returns 3 | returns 2 | WRONG_RESULT
            [tracking=async] PROTECT; madvise.populate-write; uffd.protected len=3 | returns 2, returns 3 | returns 1 | WRONG_RESULT
            [tracking=async] PROTECT; madvise.dontneed; uffd.protected | ok | returns 1 | WRONG_RESULT
            [tracking=async] PROTECT; store data=7; uffd.scan len=3 | returns 1 | ok | WRONG_RESULT
            [tracking=async] PROTECT; store data=7; uffd.scan: returns 1; uffd.protected | returns 1 | ok | WRONG_RESULT
            uffd.register va=2; uffd.copy va=2: returns 1; load va=2 | data 200 | data 0 | LOST_DATA
            uffd.register va=2; uffd.zero va=2 | returns 1 | returns 2 | WRONG_RESULT
            uffd.register; uffd.zero | returns -17 | returns 1 | WRONG_RESULT
            uffd.register va=1 mode=minor; uffd.continue va=1; load va=1 | data 6 | data 0 | LOST_DATA
            mmap; store data=7; uffd.register va=2; uffd.move to=2: returns 1; load va=2 | data 7 | data 0 | LOST_DATA
            madvise.pageout race=1; store data=7; load | data 7 | data 5 | WRONG_DATA
            store data=7 race=1; store data=8; load | data 7, data 8 | data 5 | WRONG_DATA
            store data=7 race=1; store data=8; load: data 7; load | data 7 | data 8 | WRONG_DATA
            store data=7 race=2; load: data 7; load | data 7 | data 5 | WRONG_DATA
            fork child=B race=1; stg tag=7; ldg mm=B | tag 3, tag 7 | tag 0 | LOST_TAGS
            mremap to=3 race=1; store data=7; load va=3 | data 7 | data 5 | WRONG_DATA
            mremap to=3 race=1; store data=7: SIGSEGV; load va=3 | data 5 | data 7 | WRONG_DATA
            """.replace("PROTECT", "uffd.register len=3 mode=wp; uffd.protect len=3 wp=yes");

    private static final String UNCHECKED = START.replace("setup", "setup unchecked=yes");

    private static final String ONLY_UNCHECKED = """
            uffd.poison
            uffd.close
            hwpoison
            file.resize off=1
            file.seal
            remap-file-pages va=1
            mmap growsdown=yes
            mmap map=shared device=yes
            mprotect va=3
            store kill=yes
            munmap race=1; mmap
            """;

    static Stream<String> onlyUnchecked() {
        return ONLY_UNCHECKED.lines();
    }

    static Stream<Object[]> rules() {
        Stream<String> invisible = Stream.of(CallType.values())
                .filter(CallType::isInvisibleToProcess)
                .map(type -> type.text() + ": returns -22; read | data 5 tag 3 | data 5 | LOST_TAGS");
        return Stream.concat(RULES.lines(), invisible).map(row -> row.split(" \\| "));
    }

    @ParameterizedTest
    @MethodSource("rules")
    void acceptsAndRejects(String calls, String accepted, String rejected, Violation.Kind kind) throws Violation {
        for (String seen : accepted.split(", ")) {
            judge(started(calls) + ": " + seen);
        }
        assertThatThrownBy(() -> judge(started(calls) + ": " + rejected))
                .isInstanceOfSatisfying(
                        Violation.class, e -> assertThat(e.mismatch().kind()).isEqualTo(kind));
    }

    @Test
    void theTableHasEveryCallAndEveryKind() {
        assertThat(Stream.concat(
                        rules().flatMap(row -> types((String) row[0])),
                        onlyUnchecked()
                                .flatMap(SyscallOracleTest::types)
                                .filter(type -> type.rule() == Rule.UNDEFINED)))
                .containsAll(EnumSet.complementOf(EnumSet.of(CallType.SETUP)));
        assertThat(rules().map(row -> Violation.Kind.valueOf((String) row[3]))).contains(Violation.Kind.values());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            low=yes pages=32; mmap | low=yes pages=33; mmap
            low=yes; mmap | low=yes; mmap wide=yes
            low=yes pages=2; mmap va=1; pin va=1 | low=yes; mmap; pin
            ram=large; hibernate | pages=1; hibernate
            pages=1; mmap; coredump | pages=1; mmap map=droppable; coredump
            origin=31; mmap | origin=30; mmap
            file=disk; mmap | file=disk origin=32; mmap
            file=text unchecked=yes; mmap | file=text; mmap
            sealed=yes; punch | sealed=yes; truncate
            file=disk; punch; file.read io=dontcache | pages=1; file.read io=dontcache
            file=disk; file.write io=direct | file=disk; file.write io=direct fail-nth=1
            file=disk; file.write race=1; sleep | file=disk; file.write io=direct race=1; sleep
            file=disk; mmap map=shared mte=yes error=EINVAL | pages=1; mmap map=shared mte=yes error=EINVAL
            file=disk; mmap map=private mte=yes error=EINVAL | file=disk; mmap; mmap map=private mte=yes error=EINVAL
            pages=17; ptrace.peek-range len=16 | pages=17; ptrace.peek-range len=17
            pages=1; mte.access checks=both preferred=sync | pages=1; mte.access checks=both
            hugetlb=4 pages=3; ptrace.peek-range len=2 | hugetlb=4 pages=3; ptrace.peek-range len=3
            pages=1; mte.state | limit=64; mte.state
            hugetlb=4; direct.write | hugetlb=4; direct.read
            """)
    void theSetupLimitsWhatIsDefined(String defined, String undefined) {
        assertThat(program("setup " + defined).withoutUndefinedCalls()).isEqualTo(program("setup " + defined));
        assertThat(program("setup " + undefined).withoutUndefinedCalls()).isNotEqualTo(program("setup " + undefined));
    }

    @Test
    void aDirectWriteToTheFileReplacesItsPage() throws Violation {
        String calls =
                "setup file=disk; mmap map=shared; store data=5; file.write granule=1 data=7 io=direct; load: data ";
        judge(calls + 0);
        assertThatThrownBy(() -> judge(calls + 5)).isInstanceOf(Violation.class);
    }

    @Test
    void aReadCoversTheLastGranule() {
        assertThatThrownBy(() -> judge(START + "store va=2 granule=255 data=1; read va=2"))
                .hasMessage("page 2, granule 255: read data 0, expected 1");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            load mm=B; load va=4; store granule=255 granules=2; load | load
            stg va=2; mprotect va=3; madvise.free va=1; uffd.copy; load | load
            fork child=B; fork child=B; exit mm=B; load mm=B | fork child=B; exit mm=B
            dma; pin; unpin; dma | pin; unpin
            mlock; madvise.dontneed | mlock
            mremap len=2 to=2; mremap to=0 grow=1; load | load
            store kill=yes; read kill=yes; load | read kill=yes
            munmap race=1 delay=9; mmap | munmap; mmap
            munmap race=1; mprotect | munmap
            store race=1; read | store; read
            store race=2; load | store; load
            madvise.guard-install race=1; load | madvise.guard-install; load
            madvise.dontneed len=3 race=2; load; load va=2 | madvise.dontneed len=3; load; load va=2
            uffd.register va=1; punch race=1; uffd.copy va=1 | uffd.register va=1; punch; uffd.copy va=1
            mprotect prot=ro; mem.write; mem.read; mprotect prot=none; mem.read | mprotect prot=ro; mem.read; mprotect prot=none
            mmap wide=yes; mremap.far; munmap.all fail-nth=1; load | load
            file.splice race=1; punch | file.splice; punch
            pin va=1 race=1; truncate | pin va=1; truncate
            munmap race=2; store; load | munmap; store; load
            file.udmabuf; load | load
            vm.write race=1; load | vm.write; load
            checked-load fail-nth=1; load | load
            mmap len=2; mremap len=2 shrink=2; mremap len=2 to=2 shrink=1 dontunmap=yes; mremap len=2 to=2 shrink=1 fail-nth=1 | mmap len=2
            mmap prot=ro; mmap va=1 prot=rx; mremap len=2 to=2 | mmap prot=ro; mmap va=1 prot=rx
            """)
    void undefinedCallsAreDroppedAndUndefinedRacesRunInSequence(String calls, String kept) {
        assertThat(program(START + calls).withoutUndefinedCalls()).isEqualTo(program(START + kept));
    }

    @ParameterizedTest
    @MethodSource("onlyUnchecked")
    void onlyAnUncheckedProgramMakesUndefinedCalls(String calls) throws Violation {
        assertThat(program(START + calls).withoutUndefinedCalls()).isNotEqualTo(program(START + calls));
        judge(UNCHECKED + calls + ": returns -22");
    }

    @Test
    void anUncheckedProgramIsJudgedOnlyByMunmapAll() throws Violation {
        judge(UNCHECKED + "load: data 9; store: SIGBUS; munmap.all");
        assertThatThrownBy(() -> judge(UNCHECKED + "munmap.all: returns 4")).hasMessage("returned 4, expected 0");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            load mm=B; load va=4; dma; mmap va=3 wide=yes populate=yes; load | load
            fork child=B; fork child=B | fork child=B
            munmap.all race=1; load | munmap.all; load
            tune race=1; tune | tune; tune
            """)
    void anUncheckedProgramKeepsToWhatTheExecutorCanRun(String calls, String kept) {
        assertThat(program(UNCHECKED + calls).withoutUndefinedCalls()).isEqualTo(program(UNCHECKED + kept));
    }

    @ParameterizedTest
    @CsvSource({"handler=fill", "pool=tight"})
    void someSettingsNeedAnUncheckedProgram(String setting) throws Violation {
        assertThat(program("setup " + setting + "; mmap")
                        .withoutUndefinedCalls()
                        .calls())
                .isEmpty();
        judge("setup unchecked=yes " + setting + "; mmap");
    }

    /** The calls may begin with settings in brackets. */
    private static String started(String calls) {
        return calls.replaceFirst("^(?:\\[(.*)])?", START.replace("setup", "setup $1"));
    }

    private static Stream<CallType> types(String calls) {
        return program(started(calls)).calls().stream().map(Call::type);
    }

    private static Program program(String text) {
        return Program.parse(text.replaceAll(":[^;]*", ""));
    }

    private static void judge(String text) throws Violation {
        Program program = program(text);
        assertThat(program.withoutUndefinedCalls()).isEqualTo(program);
        var lines = List.of(text.split(";")).listIterator(1);
        SyscallOracle oracle = SyscallOracle.initial(program.setup());
        for (Step step : program.steps()) {
            oracle = oracle.after(
                    step,
                    step.calls().stream()
                            .map(call -> observation(call, lines.next()))
                            .toList());
        }
    }

    private static Observation observation(Call call, String line) {
        var words = List.of((line.contains(":") ? line.split(": ")[1] : "ok").split(" "))
                .iterator();
        long result = 0;
        Fault fault = Fault.NONE;
        Content content = Content.ZERO;
        while (words.hasNext()) {
            String word = words.next();
            switch (word) {
                case "ok" -> {}
                case "returns" -> result = Long.parseLong(words.next());
                case "data", "tag" ->
                    content = content.with(
                            Content.Field.valueOf(word.toUpperCase(Locale.ROOT)),
                            call.get(Arg.GRANULE),
                            1,
                            _ -> Integer.parseInt(words.next()));
                default -> fault = Fault.valueOf(word);
            }
        }
        return new Observation(result, Collections.nCopies(call.len(), new Access(fault, content)));
    }
}
