package dev.pagetwin.checker.linux.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonArray;
import com.google.gson.JsonParser;
import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.guest.calls.Promise;
import dev.pagetwin.checker.linux.oracle.RuleRow;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.spec.invariant.Invariant;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.monitor.HardwareRules;
import dev.pagetwin.spec.monitor.Monitor;
import dev.pagetwin.spec.monitor.Monitors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** {@code pagetwin linux list}. */
class LinuxListsTest {
    @Test
    void listsEveryInvariantFromItsDeclarationAlone() {
        CliRun run = LinuxCli.of("list", "invariants");
        assertThat(run.code()).isZero();
        String text = run.words();
        for (Invariant invariant : Invariants.ALL) {
            assertThat(text)
                    .containsPattern(Pattern.quote(invariant.name() + " (invariant) " + invariant.sentence())
                            + " checked by [^;]+; (on kernels|not on kernels:) "
                            + Pattern.quote(invariant.onKernels().text()));
        }
    }

    @Test
    void listsAreComplete() {
        assertThat(list("calls")).hasSize(CallType.values().length);
        assertThat(LinuxCli.of("list", "calls").out())
                .contains("prot=rw|ro|none", "tag=0..15: the MTE tag", "munlock, see munlock(2)\n  unlocks pages");
        assertThat(list("promises")).hasSize(Promise.ALL.size() + RuleRow.ALL.size());
        assertThat(LinuxCli.of("list", "promises").words())
                .contains(
                        "exec ThreadAbi.STATE abi.exec",
                        "store-only ThreadAbi.ACCESS abi.store-only",
                        "lacks FEAT_MTE_STORE_ONLY");
        assertThat(list("invariants")).hasSizeGreaterThan(Invariants.ALL.size() + Monitors.ALL.size());
        assertThat(LinuxCli.of("list", "invariants").words())
                .contains(
                        "checked by --design, --source, --tree; on kernels on the state after each call",
                        "not on kernels: no kernel has dynamic tag storage",
                        "NoLostDirtyBit (monitor)");
    }

    private static JsonArray list(String command) {
        CliRun text = LinuxCli.of("list", command);
        assertThat(text.code()).isZero();
        assertThat(text.out().lines()).isNotEmpty().allMatch(line -> line.length() <= Wrap.WIDTH);
        return JsonParser.parseString(LinuxCli.of("list", command, "--json").out())
                .getAsJsonArray();
    }

    @Test
    void everyRuleIsListedWithItsRationale() {
        List<String> rules = Stream.concat(
                        Monitors.DECLARED.stream().map(Monitor::name),
                        RuleRow.ALL.stream().map(RuleRow::name))
                .toList();
        String listed = LinuxCli.of("list", "invariants").words();
        rules.forEach(rule ->
                assertThat(listed).contains(HardwareRules.rationale(rule).lines()));
        assertThat(listed).containsOnlyOnce("asks for review").doesNotContain("{0}", "{1}");
        // On kernels, only an MmuRule can ask for review. The others must justify their failures.
        assertThat(rules)
                .filteredOn(rule -> !HardwareRules.rationale(rule).justifiesFailure())
                .containsOnly("BlockFlushedBeforeSet");
    }

    @Test
    void eachRuleIsListedWithBugsThatExist() throws IOException {
        String cases = Files.readString(Path.of("../bench/cases.toml"));
        String listed = LinuxCli.of("list", "promises").words();
        for (RuleRow rule : RuleRow.ALL) {
            assertThat(listed).contains(rule.name() + " " + rule.bug(), rule.inModel());
            String verdict = HardwareRules.rationale(rule.name()).justifiesFailure() ? "FAIL" : "PASS";
            assertThat(cases)
                    .containsPattern("\\[" + rule.bug() + "]\n(.+\n)*says = '" + verdict + ": .*" + rule.name());
            assertThat(rule.modelBug()).matches(bug -> bug.isEmpty() || SeededBugs.named(bug) != null);
        }
    }

    @Test
    void aWordSelectsCallsAndKeepsTheCommonArguments() {
        assertThat(LinuxCli.of("list", "calls", "mte.").out())
                .containsSubsequence("mte.state", "|\n  preferred|", "every call", "fail-nth=")
                .doesNotContain("munlock");
    }

    @Test
    void theWordMustMatchACall() {
        assertThat(LinuxCli.of("list", "calls", "mmop"))
                .isEqualTo(new CliRun(
                        ExitCode.BAD_INPUT,
                        "",
                        "pagetwin: list calls: found 'mmop', expected a part of a call's name\n"));
        assertThat(LinuxCli.of("list", "promises", "mmap"))
                .isEqualTo(new CliRun(ExitCode.BAD_INPUT, "", "pagetwin: mmap: has no effect with list promises\n"));
    }
}
