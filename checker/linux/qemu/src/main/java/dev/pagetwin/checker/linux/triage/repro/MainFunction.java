package dev.pagetwin.checker.linux.triage.repro;

import dev.pagetwin.checker.linux.guest.vm.Setting;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.Errno;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Violation.Kind;
import dev.pagetwin.checker.litmus.syscall.Violation.Mismatch;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Translates a counterexample into the statements of {@code main()}: its calls, and a check of the one wrong value. */
final class MainFunction {
    /** These accesses are instructions, and raise signals. The others return errors. */
    private static final Set<CallType> INSTRUCTIONS =
            Set.of(CallType.READ, CallType.LOAD, CallType.LDG, CallType.CHECKED_LOAD, CallType.STORE, CallType.STG);

    /** How far beyond twice the executor's count a reproducer injects failures. */
    private static final int SPARE_ALLOCATIONS = 8;

    private final KernelCex cex;
    private final Program program;
    private final List<String> lines = new ArrayList<>();
    private String indent = "";
    private boolean isCheckInjected;
    private Call thp = Call.of(CallType.THP);

    MainFunction(KernelCex cex) {
        this.cex = cex;
        this.program = cex.finding().program();
    }

    /**
     * Returns the lines of the function's body.
     *
     * @param seen what the calls observed in the failing run; the program reports SKIP if a call that succeeded there
     *     fails
     * @throws NoShortForm if an ordinary program cannot make the calls
     */
    List<String> statements(List<Observation> seen) throws NoShortForm {
        Failure failure = cex.finding().failure();
        Mismatch wrong = failure.mismatch();
        List<Call> calls = new ArrayList<>(
                wrong == null ? program.calls() : program.calls().subList(0, failure.call()));
        // All processes exit at the end, and one has to be left to say so.
        while (!calls.isEmpty() && calls.get(calls.size() - 1).type() == CallType.EXIT) {
            calls.remove(calls.size() - 1);
        }
        if (wrong != null && seen.size() < calls.size()) {
            throw new NoShortForm("the calls do not complete");
        }
        setUp();
        if (wrong != null && wrong.kind() == Kind.WRONG_FAULT || seen.stream().anyMatch(MainFunction::faulted)) {
            add("catch_faults();");
        }
        boolean forks = calls.stream().anyMatch(call -> call.type() == CallType.FORK || call.type() == CallType.EXIT);
        if (forks) {
            lines.add("supervise();");
        }
        lines.add("");
        for (int i = 0; i < calls.size(); i++) {
            Call call = calls.get(i);
            if (forks) {
                switchProcess(calls, i);
            }
            if (wrong != null && i == calls.size() - 1) {
                isCheckInjected = call.has(Arg.FAIL_NTH);
                if (isCheckInjected) {
                    add("fail_nth(nth);");
                }
                check(call, wrong);
            } else if (call.has(Arg.FAIL_NTH)) {
                addInjected(call);
            } else {
                addCall(call, i < seen.size() && seen.get(i).result() >= 0 && !faulted(seen.get(i)));
            }
        }
        if (wrong == null) {
            leave(forks);
        }
        if (forks) {
            lines.addAll(List.of("}", "return pause();"));
        }
        return lines;
    }

    /**
     * Returns the statements past which only a child for each injected failure gets. Empty if no call has one. The
     * executor's own VMAs change how many allocations a call makes, so the number that it has found only sets the
     * range.
     *
     * @throws NoShortForm if several calls have one
     */
    List<String> injectionLoop() throws NoShortForm {
        List<Call> injected =
                program.calls().stream().filter(call -> call.has(Arg.FAIL_NTH)).toList();
        if (injected.isEmpty()) {
            return List.of();
        }
        if (injected.size() > 1) {
            throw new NoShortForm("it needs injected failures in several calls");
        }
        boolean hasParentCheck = cex.finding().failure().mismatch() == null;
        return List.of(
                "if (!with_each_failure(" + (2 * injected.get(0).get(Arg.FAIL_NTH) + SPARE_ALLOCATIONS) + "))",
                hasParentCheck ? "\treturn 0;" : "\treturn report(1);");
    }

    /**
     * As the executor does, this repeats a call that has failed, if its effect is visible and the program is checked.
     */
    private void addInjected(Call call) throws NoShortForm {
        boolean isRepeated = !INSTRUCTIONS.contains(call.type())
                && !call.type().invisible()
                && (!program.setup().has(Arg.UNCHECKED) || call.type() == CallType.FORK);
        add("fail_nth(nth);");
        if (isRepeated) {
            add("int error = ERROR_OF(" + expression(call) + ");");
            add("fail_nth(0);");
            add("if (error)");
            add("\tCHECK(" + expression(call) + ");");
        } else {
            addCall(call, /* succeeds= */ false);
            add("fail_nth(0);");
        }
    }

    /** Opens the block of the process that makes a call, unless the previous call's block serves. */
    private void switchProcess(List<Call> calls, int index) {
        Call call = calls.get(index);
        if (index > 0) {
            Call previous = calls.get(index - 1);
            if (previous.mm() == call.mm() && previous.type() != CallType.FORK) {
                return;
            }
            lines.add("}");
        }
        lines.add("if (turn('" + Arg.MM.text(call.mm()) + "')) {");
        indent = "\t";
    }

    /** Ends the process that has made the last call, and with it the others. {@link ParentCheck} has the verdict. */
    private void leave(boolean forks) {
        if (forks) {
            // After a last call that is a fork, the child is in this block too.
            lines.addAll(List.of("\twhile (!running)", "\t\tpause();"));
        }
        add("return 0;");
    }

    private static boolean faulted(Observation seen) {
        return seen.pages().stream().anyMatch(page -> page.fault() != Fault.NONE);
    }

    private void setUp() throws NoShortForm {
        for (Setting setting : cex.settings()) {
            add("if (!access(\"" + setting.path() + "\", F_OK))");
            add("\t" + set(setting.path(), setting.value()));
        }
        for (String row : CTemplates.of(program.setup())) {
            add("CHECK(" + CTemplates.fill(row, values(program.setup())) + ");");
        }
        setThp(program.setup());
    }

    private static String set(String path, String value) {
        return "CHECK(setting(\"" + path + "\", \"" + value + "\"));";
    }

    /** Adds the sysfs writes that change the enabled THP sizes to those of a call. */
    private void setThp(Call wanted) {
        int pmdOrder = Integer.numberOfTrailingZeros(cex.pageSize() / Long.BYTES);
        for (int order = 1; order <= pmdOrder; order++) {
            boolean on = enables(wanted, order);
            if (on == enables(thp, order)) {
                continue;
            }
            String directory = "/sys/kernel/mm/transparent_hugepage/"
                    + (order == pmdOrder ? "" : "hugepages-" + (cex.pageSize() / 1024 << order) + "kB/");
            // Anonymous memory has no folios of order 1.
            if (order > 1) {
                String off = order == pmdOrder ? "madvise" : "never";
                setUnlessPinned(directory + "enabled", on ? "always" : off);
            }
            if (program.uses(Arg.MAP)) {
                String off = order == pmdOrder ? "advise" : "never";
                setUnlessPinned(directory + "shmem_enabled", on ? "always" : off);
            }
        }
        thp = wanted;
    }

    private void setUnlessPinned(String path, String value) {
        if (cex.settings().stream().noneMatch(setting -> setting.path().equals(path))) {
            add(set(path, value));
        }
    }

    private static boolean enables(Call call, int order) {
        return order == call.get(Arg.ORDER) || call.has(Arg.SMALLER) && order < call.get(Arg.ORDER);
    }

    private void addCall(Call call, boolean succeeds) throws NoShortForm {
        String code = expression(call);
        if (call.type() == CallType.THP) {
            setThp(call);
        } else if (INSTRUCTIONS.contains(call.type())) {
            String nesting = "";
            if (call.has(Arg.LEN)) {
                add("for (int i = 0; i < " + call.len() + "; i++)");
                nesting += "\t";
            }
            if (call.has(Arg.GRANULES)) {
                int first = call.get(Arg.GRANULE);
                add(nesting + "for (int g = " + first + "; g < " + (first + call.get(Arg.GRANULES)) + "; g++)");
                nesting += "\t";
            }
            add(nesting + code + ";");
        } else if (!code.isEmpty()) {
            add(succeeds ? "CHECK(" + code + ");" : "(void)ERROR_OF(" + code + ");");
        }
    }

    /**
     * Adds the failing call and its check. The allowed values are complete only for data, tags and VmLck; otherwise
     * only the recorded value fails.
     */
    private void check(Call call, Mismatch wrong) throws NoShortForm {
        long expected = wrong.allowed().get(0);
        if (wrong.kind() == Kind.WRONG_VMLCK) {
            expect(expression(call), "locked pages", wrong.allowed());
        } else if (wrong.kind() == Kind.WRONG_RESULT && (wrong.found() < 0 || expected < 0)) {
            conclude(
                    "ERROR_OF(" + expression(call) + ")", "errno", error(expected), "value != " + error(wrong.found()));
        } else if (wrong.kind() == Kind.WRONG_RESULT && wrong.found() < expected) {
            conclude(expression(call), "pages", "more than " + wrong.found(), "value > " + wrong.found());
        } else if (wrong.kind() == Kind.WRONG_RESULT) {
            conclude(expression(call), "pages", "at most " + expected, "value <= " + expected);
        } else {
            checkAccess(call, wrong);
        }
    }

    private void checkAccess(Call call, Mismatch wrong) throws NoShortForm {
        if (wrong.page() > 0) {
            addCall(call.with(Arg.LEN, wrong.page()), /* succeeds= */ true);
        }
        Call last = call.with(Arg.VA, call.va() + wrong.page()).with(Arg.LEN, 1);
        Fault[] faults = Fault.values();
        if (wrong.kind() != Kind.WRONG_FAULT) {
            boolean tags = wrong.kind() == Kind.LOST_TAGS || wrong.kind() == Kind.WRONG_TAGS;
            Call read = call.type() != CallType.READ ? last : last.as(tags ? CallType.LDG : CallType.LOAD);
            expect(expression(read.with(Arg.GRANULE, wrong.granule())), tags ? "tag" : "data", wrong.allowed());
        } else if (INSTRUCTIONS.contains(call.type())) {
            add("caught = 0;");
            addCall(last, /* succeeds= */ true);
            conclude(
                    "caught",
                    "signal",
                    signal(faults[wrong.allowed().get(0).intValue()]),
                    "value != " + signal(faults[(int) wrong.found()]));
        } else {
            expect(expression(last) + " == -1", "errors", List.of(faults[(int) wrong.found()] == Fault.NONE ? 1L : 0L));
        }
    }

    private static String error(long result) {
        return result < 0 ? Errno.text(result).replace("-", "") : "0";
    }

    private static String signal(Fault fault) {
        return switch (fault) {
            case NONE -> "0";
            case SIGBUS -> "SIGBUS";
            default -> "SIGSEGV";
        };
    }

    private void expect(String code, String label, List<Long> allowed) {
        String values = allowed.stream().map(String::valueOf).collect(Collectors.joining(" or "));
        conclude(code, label, values, "value == " + values.replace(" or ", " || value == "));
    }

    /**
     * Adds the last statements: evaluate {@code code} as {@code value}, print it, and report whether {@code passes}
     * holds.
     */
    private void conclude(String code, String label, String expected, String passes) {
        add("long value = " + code + ";");
        if (isCheckInjected) {
            add("fail_nth(0);");
        }
        lines.add("");
        if (program.uses(Arg.FAIL_NTH)) {
            add("if (" + passes + ")");
            add("\treturn 0;");
        }
        add("printf(\"# " + label + ": found %ld, expected " + expected + "\\n\", value);");
        add("return report(" + (program.uses(Arg.FAIL_NTH) ? "0" : passes) + ");");
    }

    private void add(String line) {
        lines.add(indent + line);
    }

    private String expression(Call call) throws NoShortForm {
        return CTemplates.fill(CTemplates.of(call).get(0), values(call));
    }

    /** The values of all placeholders for a call. In an access, {@code i} counts pages and {@code g} granules. */
    Map<String, Object> values(Call call) {
        Map<String, Object> values = new HashMap<>();
        for (Arg arg : Arg.values()) {
            values.put(arg.text(), (call.type().takes(arg) ? call : program.setup()).get(arg));
        }
        long unit = (long) cex.pageSize() << program.setup().get(Arg.HUGETLB);
        String page = tagged(call.has(Arg.LEN) ? "PAGE({va:;{va} + }i)" : "PAGE({va})", call.get(Arg.VA_TAG));
        String granule = call.has(Arg.GRANULES) ? "g" : "{granule}";

        values.put("pointer", tagged("PAGE({va})", rangeTag(call)));
        values.put("range", tagged("PAGE({va})", rangeTag(call)) + ", {len} * SIZE");
        values.put("target", tagged("PAGE({to})", call.get(Arg.TO_TAG)));
        values.put("at", call.has(Arg.GRANULE) || call.has(Arg.GRANULES) ? page + " + GRANULE(" + granule + ")" : page);
        values.put("value", storedValue(call, granule));
        values.put("moves", call.get(Arg.TO) == call.va() ? 0 : 1);
        values.put("name", cex.finding().failure().title().replaceAll("[^\\w :.-]", "_"));
        values.put("page-size", cex.pageSize());
        values.put("unit", unit);
        values.put("unit-kb", unit / 1024);
        values.put("spread", unit > 4096 ? 1 : 0);
        // For the file, and for a copy and a reservation in each process.
        values.put(
                "pool-size", (2 * Arg.MM.words().size() + 1) * program.setup().get(Arg.PAGES));
        values.put("copied", Content.COPIED);
        values.put("noise", Content.NOISE);
        values.put("noisy", program.calls().stream().anyMatch(MainFunction::storesNoise) ? 1 : 0);
        return values;
    }

    private static boolean storesNoise(Call call) {
        return call.type().takes(Arg.DATA) && (call.get(Arg.DATA) >= Content.NOISE || call.is(Arg.VARY, "by-granule"));
    }

    /** With {@code setup tagged=yes}, the calls that the ABI lets take a tagged pointer get one. */
    private int rangeTag(Call call) {
        boolean takesTag = call.type()
                .text()
                .matches("madvise.*|collapse|ksm|m(un)?lock|munmap|mprotect|mremap|migrate|inspect|vmsplice");
        return program.uses(Arg.TAGGED) && takesTag && !call.has(Arg.VA_TAG) ? 1 : call.get(Arg.VA_TAG);
    }

    private static String tagged(String address, int tag) {
        return tag == 0 ? address : "TAGGED(" + address + ", " + tag + ")";
    }

    /** Returns the expression for the data or tag that a call stores, which may vary by page and by granule. */
    private static String storedValue(Call call, String granule) {
        boolean tags = call.type().takes(Arg.TAG);
        List<String> terms = new ArrayList<>(List.of(tags ? "{tag}" : "{data}"));
        if (call.has(Arg.VARY) && call.has(Arg.LEN)) {
            terms.add("i");
        }
        if (call.is(Arg.VARY, "by-granule")) {
            terms.add(granule);
            terms.add(granule + " / " + Content.TAGS);
        }
        if (terms.size() == 1) {
            return terms.get(0);
        }
        return "(" + String.join(" + ", terms) + ") % " + (tags ? Content.TAGS : Content.TORN);
    }
}
