package dev.pagetwin.checker.linux.triage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.FakeKernel;
import dev.pagetwin.checker.linux.guest.vm.FakeVm;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class JudgeProgressTest {
    @Test
    void showsHowFarAStallIsShrunk() {
        Runner patched = new Runner(FakeKernel.parse("stall bug on munlock"));
        Runner base = new Runner(FakeKernel.parse(""));
        Capabilities features = new Capabilities("0.0", FakeVm.PAGE_SIZE, Map.of(), /* countsSlabs= */ true);
        Judge judge = new Judge(patched, features, base, new BitSet(), List.of(), Stop.NEVER);
        List<String> shown = new ArrayList<>();
        judge.reportProgressTo(shown::add);
        Program program = Program.parse("setup; mmap; load; munlock; load");

        judge.judge(new Finding(program, patched.run(program).failure()), /* shrink= */ true);

        assertThat(shown)
                .startsWith("shrinking, 4 calls left", "shrinking, 3 calls left")
                .endsWith("trying it on the base");
    }
}
