package dev.pagetwin.checker.linux.search.translate;

/** User space cannot cause a counterexample, or not on this kernel. The message is the reason, in one line. */
public final class Untranslatable extends Exception {
    private static final long serialVersionUID = 1L;

    public Untranslatable(String reason) {
        super(reason);
    }

    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }
}
