package dev.pagetwin.checker.linux.triage.repro;

import dev.pagetwin.checker.linux.guest.vm.Setting;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;

/**
 * Writes the C statements with which a {@link ShortReproducer} configures the kernel, for the setup and for {@code THP}
 * calls.
 */
final class SettingStatements {
    private static final String THP_DIRECTORY = "/sys/kernel/mm/transparent_hugepage/";

    private final KernelCex cex;

    private final Program program;

    private final CStatements body;

    /** The setup or THP call whose sizes the statements so far have enabled. At first, no size is enabled. */
    private Call currentThp = Call.of(CallType.THP);

    SettingStatements(KernelCex cex, CStatements body) {
        this.cex = cex;
        this.program = cex.finding().program();
        this.body = body;
    }

    void addInitialSettings() throws NoShortReproducer {
        for (Setting setting : cex.settings()) {
            body.add("if (!access(\"" + setting.path() + "\", F_OK))");
            body.add("\t" + settingStatement(setting.path(), setting.value()));
        }
        for (String template : CTemplates.templatesFor(program.setup())) {
            body.add("CHECK(" + CTemplates.fill(template, Placeholders.valuesFor(cex, program.setup())) + ");");
        }
        addThpSettings(program.setup());
    }

    void addThpSettings(Call wanted) {
        // A PMD maps as many pages as one page table has entries, and an entry has the size of a long.
        int pmdOrder = Integer.numberOfTrailingZeros(cex.pageSize() / Long.BYTES);
        for (int order = 1; order <= pmdOrder; order++) {
            boolean isEnabled = enablesOrder(wanted, order);
            if (isEnabled != enablesOrder(currentThp, order)) {
                addSettingsOfOrder(order, /* isPmdOrder= */ order == pmdOrder, isEnabled);
            }
        }
        currentThp = wanted;
    }

    /** With {@code smaller}, a call also enables all lower orders. */
    private static boolean enablesOrder(Call call, int order) {
        return order == call.get(Arg.ORDER) || (call.has(Arg.SMALLER) && order < call.get(Arg.ORDER));
    }

    private void addSettingsOfOrder(int order, boolean isPmdOrder, boolean isEnabled) {
        // The PMD size has its files in the main directory, and each smaller size in a subdirectory.
        int kilobytes = (cex.pageSize() / 1024) << order;
        String directory = THP_DIRECTORY + (isPmdOrder ? "" : "hugepages-" + kilobytes + "kB/");
        // Anonymous memory has no folios of order 1.
        if (order > 1) {
            String off = isPmdOrder ? "madvise" : "never";
            addUnlessSetByUser(directory + "enabled", isEnabled ? "always" : off);
        }
        // Arg.MAP asks for a mapping other than plain anonymous memory.
        boolean mayMapShmem = program.uses(Arg.MAP);
        if (mayMapShmem) {
            String off = isPmdOrder ? "advise" : "never";
            addUnlessSetByUser(directory + "shmem_enabled", isEnabled ? "always" : off);
        }
    }

    private void addUnlessSetByUser(String path, String value) {
        if (cex.settings().stream().noneMatch(setting -> setting.path().equals(path))) {
            body.add(settingStatement(path, value));
        }
    }

    private static String settingStatement(String path, String value) {
        return "CHECK(setting(\"" + path + "\", \"" + value + "\"));";
    }
}
