package dev.pagetwin.impl.path.shared;

/**
 * The allocations of one step that fail, as with {@code /proc/PID/fail-nth}.
 *
 * @param nth the first allocation that fails, from 1; or 0 if none does
 * @param lasting whether all later allocations of the step fail too
 */
public record FailNth(int nth, boolean lasting) {
    public static final FailNth NEVER = new FailNth(0, /* lasting= */ false);
    public static final FailNth ALWAYS = new FailNth(1, /* lasting= */ true);

    public boolean injects() {
        return nth > 0;
    }

    /** Whether the allocation with this number, from 1, fails. */
    boolean fails(int number) {
        return number == nth || (lasting && number > nth);
    }
}
