package dev.pagetwin.checker.linux.guest.vm;

import java.util.List;

/** The names of Linux's signals, which arm64 and x86 number alike. */
public final class Signals {
    private static final List<String> NAMES =
            List.of(("HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM"
                            + " TERM STKFLT CHLD CONT STOP TSTP TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS")
                    .split(" "));

    private Signals() {}

    static String name(int signal) {
        return signal >= 1 && signal <= NAMES.size() ? "SIG" + NAMES.get(signal - 1) : "signal " + signal;
    }

    /** How a process ended, from its wait status: {@code was killed by SIGBUS}. */
    public static String ending(long status) {
        // WTERMSIG is in bits 0 to 6, and WEXITSTATUS in bits 8 to 15.
        int signal = (int) (status & 0x7f);
        return signal == 0 ? "exited with code " + (status >> 8 & 0xff) : "was killed by " + name(signal);
    }
}
