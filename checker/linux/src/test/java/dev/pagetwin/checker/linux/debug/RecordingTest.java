package dev.pagetwin.checker.linux.debug;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.vm.Hooks;
import dev.pagetwin.spec.syscall.Program;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RecordingTest {
    private static final Program PROGRAM = Program.parse("setup; mmap; read");

    /** Call 2 enters these stacks, whose functions are single letters. */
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
                                .toList()));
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
        assertThat(entering("a ab ac").lines(entering("a ac ab")))
                .last()
                .asString()
                .endsWith("in another order.");
    }

    @Test
    void otherThreadsAreNoDifference() {
        assertThat(entering("*k a").lines(entering("a")))
                .endsWith("+        k", "Each call enters the same functions on base and patch.");
    }

    @Test
    void aTruncatedTraceIsNotCompared() {
        Recording full =
                new Recording(PROGRAM, List.of(), Map.of(1, Collections.nCopies(Hooks.MAX_ENTRIES, List.of())));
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
                Map.of());
        Failure warning = Failure.of(Failure.Kind.WARNING, 0, "").withDetail("WARNING: here\nstack");
        assertThat(recording.callOf(warning)).isEqualTo(2);
        assertThat(recording.callOf(Failure.of(Failure.Kind.LEAK, 0, ""))).isEqualTo(1);
        assertThat(recording.upTo(warning).lines(null))
                .endsWith("  1  mmap mm=A va=0", "       | mine", "  2  read mm=A va=0", "       | WARNING: here");
    }
}
