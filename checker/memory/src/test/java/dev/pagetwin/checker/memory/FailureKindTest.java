package dev.pagetwin.checker.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.pagetwin.checker.memory.MemoryCall.Range;
import dev.pagetwin.spec.id.Prot;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FailureKindTest {
    private static final MemoryTraits KERNEL = MemoryTraits.ofKernel(64, Set.of());

    /** An mprotect that reports a hole, and has lost the page before it. */
    private static FailureKind lostPage() {
        List<MemoryCall> calls = List.of(
                new MemoryCall.Mmap(new Range(0, 0, 1), Prot.RW, /* tagged= */ false),
                new MemoryCall.Mprotect(new Range(0, 0, 2), Prot.RW, /* tagged= */ false),
                new MemoryCall.Load(new MemoryCall.Pointer(0, 0, 0)));
        List<Answer> found = List.of(Answer.DONE, new Answer.Failure("ENOMEM"), new Answer.Failure("SEGV_MAPERR"));
        MemoryMismatch failure = catchThrowableOfType(
                MemoryMismatch.class, () -> MemoryJudge.judge(calls, found, KERNEL, new MemoryTally()));
        return new FailureKind(Diagnosis.of(failure, KERNEL), KERNEL, /* repeats= */ true);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            mprotect: page is not mapped (a hole, a mapped page) | true
            mprotect: access is refused (a hole, a mapped page, unreadable, unwritable) | true
            mprotect: access is not refused (a hole, a mapped page, no PROT_WRITE) | true
            mprotect: wrong byte (a hole, a mapped page) | false
            mprotect: page is not mapped (a hole, a mapped page, a shared page) | false
            mremap: page is not mapped (a hole, a mapped page) | false
            """)
    void aLineAcceptsEachWayInWhichItsWrongMappingShows(String line, boolean accepts) {
        assertThat(lostPage().isListedBy(line::equals)).isEqualTo(accepts);
    }
}
