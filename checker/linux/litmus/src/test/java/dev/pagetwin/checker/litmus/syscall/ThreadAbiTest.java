package dev.pagetwin.checker.litmus.syscall;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ThreadAbiTest {
    private static void judge(String call, long result) throws Violation {
        SyscallOracle.initial(Call.of(CallType.SETUP))
                .after(new Step(Call.parse("mte.access " + call)), List.of(new Observation(result, List.of())));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            tag=2                                         | ACCESS
            checks=sync tag=1                             | ACCESS
            checks=sync tag=2 by=store                    | SEGV_MTESERR + SI_ADDR
            checks=sync tag=2 sigsegv=tag-bits            | SEGV_MTESERR + TAGGED_SI_ADDR
            checks=sync tag=0 sigsegv=tag-bits            | SEGV_MTESERR + SI_ADDR
            checks=sync sigsegv=blocked                   | DEATH
            checks=sync sigsegv=ignored                   | DEATH
            checks=async                                  | ACCESS + SEGV_MTEAERR + NULL_SI_ADDR
            checks=async sigsegv=blocked                  | ACCESS
            checks=async preferred=sync                   | ACCESS + SEGV_MTEAERR + NULL_SI_ADDR
            checks=both preferred=sync by=store           | SEGV_MTESERR + SI_ADDR
            checks=both preferred=asymm                   | SEGV_MTESERR + SI_ADDR
            checks=both preferred=asymm by=store          | ACCESS + SEGV_MTEAERR + NULL_SI_ADDR
            checks=sync tco=yes across=sigreturn          | ACCESS
            checks=sync tco=yes across=handler            | SEGV_MTESERR + SI_ADDR
            checks=sync store-only=yes                    | ACCESS
            checks=sync store-only=yes by=store           | SEGV_MTESERR + SI_ADDR
            checks=sync store-only=yes by=kernel-load     | ACCESS
            checks=sync store-only=yes by=kernel-store    | EFAULT
            checks=sync across=exec                       | ACCESS
            checks=sync tco=yes by=kernel-store           | EFAULT
            checks=async by=kernel-load                   | ACCESS
            tag=1 by=kernel-load                          | EFAULT
            tag=1 by=kernel-load enable=yes               | ACCESS
            tag=1 by=kernel-load enable=yes across=exec   | EFAULT
            """)
    void anAccessHasExactlyItsEffects(String call, String effects) throws Violation {
        long result = ThreadAbi.bits(
                Stream.of(effects.split(" \\+ ")).map(ThreadAbi.Effect::valueOf).toArray(ThreadAbi.Effect[]::new));
        judge(call, result);
        for (ThreadAbi.Effect other : ThreadAbi.Effect.values()) {
            assertThatThrownBy(() -> judge(call, result ^ ThreadAbi.bits(other)))
                    .hasMessageEndingWith(", expected " + effects);
        }
    }
}
