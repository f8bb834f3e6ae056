package dev.pagetwin.checker.litmus.syscall.compat;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Errno;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Violation;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each exception, and beside it the nearest regression. A call that differs ends with {@code : BASE > PATCHED}. */
class CompatibilityTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            true  | unchecked=yes hugetlb=4 pool=tight | store: ok > SIGBUS
            false | unchecked=yes hugetlb=4 pool=tight | store: SIGBUS > ok
            false | unchecked=yes | load: SIGBUS > SIGSEGV
            true  | unchecked=yes | store data=1; load: 1 > 0
            false | unchecked=yes | store data=1; load: 0 > 1
            true  | unchecked=yes | file.seal; store data=1; load: 1 > 0
            true  | unchecked=yes | file.seal; ldg: 3 > 0
            false | pages=1       | store data=1; madvise.free; load: 1 > 0
            true  | unchecked=yes | madvise.free; store data=1; load: 1 > 0
            false | unchecked=yes | file.seal; store data=1; madvise.free; load: 1 > 0
            true  | unchecked=yes | file.seal; store data=1; madvise.free; load: 1 > 2
            false | unchecked=yes | file.seal; madvise.free; checked-load: 1 > TAG_CHECK
            true  | unchecked=yes | file.seal; checked-load: 1 > TAG_CHECK
            false | unchecked=yes | file.seal; uffd.register; load: 0 > SIGBUS
            false | unchecked=yes | file.seal; uffd.register; vm.read: 0 > ERROR
            true  | unchecked=yes | file.seal; vm.read: 0 > ERROR
            true  | unchecked=yes | file.seal; uffd.register; load: 0 > SIGSEGV
            true  | unchecked=yes | file.seal; uffd.register; load: 1 > SIGBUS
            false | unchecked=yes | file.seal; uffd.register mode=minor; load: 1 > SIGBUS
            true  | unchecked=yes handler=fill | uffd.register; load: 0 > SIGBUS
            false | unchecked=yes handler=fill | uffd.register; load: 0 > 200
            true  | unchecked=yes handler=fill | uffd.register; load: 1 > 200
            false | unchecked=yes handler=fill | store data=1; uffd.register; load: 0 > 1
            true  | unchecked=yes handler=fill | store data=1; uffd.register; load: 1 > 0
            true  | pages=1       | madvise.cold: ok > EINVAL
            false | pages=1       | madvise.cold: EINVAL > ok
            false | pages=1       | madvise.cold: EINVAL > ENOMEM
            false | pages=1       | collapse: ok > EAGAIN
            true  | pages=1       | collapse: ok > EAGAIN; madvise.cold: ok > EINVAL
            true  | pages=1       | migrate: 0 > 1; migrate: 0 > EINVAL
            false | pages=1       | inspect walk=lseek: ok > ENXIO
            true  | pages=1       | inspect walk=mincore: ok > ENOMEM
            false | pages=1       | uffd.register; uffd.copy: 1 > EEXIST
            true  | pages=1       | uffd.register; uffd.copy: 1 > EINVAL
            false | unchecked=yes handler=unregister | uffd.register; fork child=B; uffd.register mm=B: ok > EBUSY
            true  | unchecked=yes | uffd.register; fork child=B; uffd.register mm=B: ok > EBUSY
            true  | unchecked=yes handler=unregister | uffd.register: ok > EBUSY
            false | unchecked=yes | uffd.move: 1 > EBUSY
            false | unchecked=yes | uffd.continue: 1 > EFAULT
            false | unchecked=yes | hwpoison: ok > EBUSY
            false | unchecked=yes | store data=1; hwpoison; load: 1 > SIGBUS
            true  | unchecked=yes | store data=1; hwpoison; load: 1 > 0
            false | unchecked=yes | store data=1; hwpoison; load: SIGBUS > 1
            true  | unchecked=yes | store data=1; hwpoison; load: SIGBUS > 255
            true  | unchecked=yes | store data=1; hwpoison: ok > EBUSY; load: SIGBUS > 255
            false | unchecked=yes | store data=1; hwpoison: EBUSY > EBUSY; load: 255 > 255
            false | unchecked=yes | store data=1; hwpoison: EBUSY > ok; load: 255 > SIGBUS
            false | unchecked=yes | uffd.register; load: SIGBUS > 255
            true  | unchecked=yes | hwpoison; load: 0 > SIGSEGV
            true  | unchecked=yes pages=2 | hwpoison va=1; load: 0 > SIGBUS
            false | unchecked=yes | hwpoison; madvise.populate-read: ok > EHWPOISON
            true  | unchecked=yes | hwpoison; madvise.populate-read: ok > EINVAL
            false | unchecked=yes | hwpoison; mlock populate=yes: ok > ENOMEM
            false | unchecked=yes | uffd.register; mlock populate=yes: ok > ENOMEM
            true  | unchecked=yes | mlock populate=yes: ok > ENOMEM
            false | pages=1       | uffd.register; madvise.populate-read: ok > EFAULT
            true  | pages=1       | madvise.populate-read: ok > EFAULT
            false | unchecked=yes | munmap: EINVAL > ok; file.seal; load: 0 > SIGSEGV
            false | unchecked=yes | munmap fail-nth=1: ok > ENOMEM
            false | unchecked=yes | munmap race=1; mlock: ok > ENOMEM
            true  | unchecked=yes pages=2 | file.seal; madvise.free va=1; load: 1 > 0
            false | unchecked=yes pages=2 | file.seal; madvise.free va=1; mremap va=1 to=0; load: 1 > 0
            true  | unchecked=yes pages=2 | file.seal; uffd.register va=1; load: 0 > SIGBUS
            true  | unchecked=yes | file.seal; madvise.free; file.read: 1 > 0
            false | limit=8       | mlock: ok > ENOMEM
            """)
    void aCallThatWorkedMustStillWork(boolean regression, String setup, String calls) {
        List<String[]> parts = Stream.of(("mmap; " + calls).split("; "))
                .map(call -> (call.contains(":") ? call : call + ": ok > ok").split(": | > "))
                .toList();
        Program program = new Program(
                Call.parse("setup " + setup),
                parts.stream().map(part -> Call.parse(part[0])).toList());
        Violation found = Compatibility.regression(program, observations(parts, 1), observations(parts, 2));
        assertThat(found == null ? 0 : found.call() + 1).isEqualTo(regression ? parts.size() : 0);
    }

    private static List<Observation> observations(List<String[]> parts, int column) {
        return parts.stream()
                .map(part -> observation(Call.parse(part[0]).type(), part[column].replace("ok", "0")))
                .toList();
    }

    private static Observation observation(CallType type, String text) {
        boolean number = text.matches("\\d+");
        int value = number ? Integer.parseInt(text) : 0;
        if (!type.isMemoryAccess()) {
            return new Observation(number ? value : -1 - Errno.commonNames().indexOf(text), List.of());
        }
        Content content =
                Content.ZERO.with(type == CallType.LDG ? Content.Field.TAG : Content.Field.DATA, 0, 1, _ -> value);
        return new Observation(0, List.of(new Observation.Access(number ? Fault.NONE : Fault.valueOf(text), content)));
    }
}
