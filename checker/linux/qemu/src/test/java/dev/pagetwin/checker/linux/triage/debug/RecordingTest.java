package dev.pagetwin.checker.linux.triage.debug;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.guest.vm.Hooks;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import org.junit.jupiter.api.Test;

class RecordingTest {
    private static final Program PROGRAM = Program.parse("setup; mmap; read");

    @Test
    void theLogTellsWhichCallHasWarned() {
        Recording recording = new Recording(
                PROGRAM,
                List.of(
                        new Hooks.Logged(1, "mine"),
                        new Hooks.Logged(2, "WARNING: here"),
                        new Hooks.Logged(2, "stack")));
        Failure warning = Failure.of(Failure.Kind.WARNING, 0, "").withDetail("WARNING: here\nstack");
        assertThat(recording.callOf(warning)).isEqualTo(2);
        assertThat(recording.callOf(Failure.of(Failure.Kind.LEAK, 0, ""))).isEqualTo(1);
        assertThat(recording.upTo(warning).lines())
                .endsWith("  1  mmap mm=A va=0", "       | mine", "  2  read mm=A va=0", "       | WARNING: here");
    }

    @Test
    void aMessageOfAPassingTestTakesOneLine() {
        Recording recording = new Recording(PROGRAM, List.of(new Hooks.Logged(0, "Adding 64k swap")));

        assertThat(Recording.messagesOf(List.of(recording, recording)))
                .containsExactly("  kernel log, in setup: Adding 64k swap");
        assertThat(Recording.messagesOf(List.of(new Recording(PROGRAM, List.of()))))
                .isEmpty();
    }

    @Test
    void aMessageThatSomeOutcomesLackNamesItsOutcome() {
        Hooks.Logged mine = new Hooks.Logged(2, "mine");
        Recording once = new Recording(PROGRAM, List.of(mine));
        Recording twice = new Recording(PROGRAM, List.of(mine, mine));

        assertThat(Recording.messagesOf(List.of(once, twice)))
                .containsExactly(
                        "  kernel log, in read mm=A va=0: mine",
                        "  kernel log with outcome 2 of 2, in read mm=A va=0: mine");
    }
}
