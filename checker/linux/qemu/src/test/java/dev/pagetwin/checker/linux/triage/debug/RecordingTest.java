package dev.pagetwin.checker.linux.triage.debug;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.guest.vm.Hooks;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RecordingTest {
    private static final Program PROGRAM = Program.parse("setup; mmap; read");

    /** Call 2 enters these stacks, whose functions are single letters. Only a() is changed. */
    private static Recording entering(String stacks) {
        return new Recording(
                PROGRAM,
                List.of(),
                Map.of(
                        2,
                        Stream.of(stacks.split(" "))
                                .map(stack -> Stream.of(stack.split(""))
                                        .map(name -> name.replace("*", CallTree.ELSEWHERE))
                                        .toList())
                                .toList()),
                Set.of("a"));
    }

    @Test
    void marksDifferencesInPlace() {
        assertThat(entering("a ab ab ad ae ae").lines(entering("a ab ab ac acx ae")))
                .endsWith(
                        "  2  read mm=A va=0",
                        "       a",
                        "         b x2",
                        "-        c",
                        "-          x",
                        "+        d",
                        "!        e x2, base x1",
                        "Base and patch diverge in call 2: a() calls c() only on the base.");
    }

    @Test
    void noticesAnotherOrder() {
        assertThat(String.join(" ", entering("a ab ac").lines(entering("a ac ab"))))
                .endsWith("in another order.");
    }

    @Test
    void otherThreadsAreNoDifference() {
        assertThat(entering("*k a").lines(entering("a")))
                .endsWith("+        k", "Each call enters the same functions on base and patch.");
    }

    @Test
    void aTruncatedTraceIsNotCompared() {
        Recording full = new Recording(
                PROGRAM, List.of(), Map.of(1, Collections.nCopies(Hooks.MAX_ENTRIES, List.of())), Set.of());
        assertThat(entering("a").lines(full)).last().asString().startsWith("The trace ends early");
    }

    @Test
    void theLogTellsWhichCallHasWarned() {
        Recording recording = new Recording(
                PROGRAM,
                List.of(
                        new Hooks.Logged(1, "mine"),
                        new Hooks.Logged(2, "WARNING: here"),
                        new Hooks.Logged(2, "stack")),
                Map.of(),
                Set.of());
        Failure warning = Failure.of(Failure.Kind.WARNING, 0, "").withDetail("WARNING: here\nstack");
        assertThat(recording.callOf(warning)).isEqualTo(2);
        assertThat(recording.callOf(Failure.of(Failure.Kind.LEAK, 0, ""))).isEqualTo(1);
        assertThat(recording.upTo(warning).lines(null))
                .endsWith("  1  mmap mm=A va=0", "       | mine", "  2  read mm=A va=0", "       | WARNING: here");
    }

    @Test
    void theConclusionSkipsDifferencesOutsideChangedCode() {
        assertThat(entering("m s sa sab sabc s sa").lines(entering("s sa sab")))
                .endsWith("Base and patch diverge in call 2: b() calls c() only with the patch.");
    }

    @ParameterizedTest
    @ValueSource(strings = {"m s sa sab", "s sa sab sa sab", "s"})
    void otherTimingGivesNoConclusion(String stacks) {
        assertThat(entering(stacks).lines(entering("s sa sab")))
                .last()
                .asString()
                .startsWith("No conclusion");
    }
}
