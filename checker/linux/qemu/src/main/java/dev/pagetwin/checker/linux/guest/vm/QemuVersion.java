package dev.pagetwin.checker.linux.guest.vm;

/** A release of QEMU, and what a guest must do differently in it. */
public record QemuVersion(int major, int minor) {
    public static final QemuVersion OLDEST = new QemuVersion(10, 0);

    public static QemuVersion parse(String text) {
        String[] numbers = text.split("\\.");
        return new QemuVersion(Integer.parseInt(numbers[0]), numbers.length > 1 ? Integer.parseInt(numbers[1]) : 0);
    }

    /** From 10.2 on, QEMU's RCU thread can end a CPU's turn by host time. */
    public boolean isDeterministicOnTwoCpus() {
        return !atLeast(10, 2);
    }

    /** Whether the plugin's {@code fastpath.c} knows the structures of this release. */
    boolean hasFastPaths() {
        return major == 10 && minor == 0;
    }

    /**
     * From 10.2 on, {@code max} always has permission indirection. With it, a store after a load leaves the PTE clean,
     * and a correct kernel loses the data.
     */
    public String cpu() {
        return atLeast(10, 2)
                ? "neoverse-n2,pauth=off,sve=off,cntfrq=1000000000"
                : "max,pauth=off,sve=off,sme=off,lpa2=off";
    }

    private boolean atLeast(int otherMajor, int otherMinor) {
        return major > otherMajor || major == otherMajor && minor >= otherMinor;
    }

    @Override
    public String toString() {
        return major + "." + minor;
    }
}
