package dev.pagetwin.checker.linux.triage.repro;

import dev.pagetwin.checker.linux.guest.vm.Setting;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Errno;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Violation.Kind;
import dev.pagetwin.checker.litmus.syscall.Violation.Mismatch;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Writes the body of {@code main()} for a {@link ShortReproducer}: the settings, one statement for each call, and a
 * check of the one wrong value. {@link CTemplates} has the C for each call.
 *
 * <p>A <i>granule</i> is the part of a page that has one memory tag. The <i>executor</i> is our program in the guest,
 * which has made the calls in the recorded run. A program's <i>setup</i> holds its settings. A call with the argument
 * <i>fail-nth</i> has an <i>injected failure</i>: its n-th allocation fails. {@code call.has(arg)} means that an
 * argument differs from its default. For example, {@code has(Arg.LEN)} means that the call covers more than one page.
 *
 * <p>The generated code uses these helpers of {@code helpers.txt}:
 *
 * <ul>
 *   <li>{@code CHECK(call)} reports SKIP if the call fails, and {@code ERROR_OF(call)} gives its errno.
 *   <li>{@code report(passed)} prints the KTAP result.
 *   <li>{@code fail_nth(n)} makes the n-th allocation from now on fail; 0 turns that off.
 *   <li>{@code supervise()} and {@code turn('A')} let several processes make their calls in the recorded order. All
 *       processes run the same code. Each process enters only its own blocks, such as {@code if (turn('A'))} for
 *       process A. The first process makes no calls, and only waits in {@code supervise()}.
 * </ul>
 *
 * <p>If the failure is a crash or a leak, there is no value to check. The calls then run in a child, and the code of
 * {@link ParentCheck} gives the result.
 */
final class MainFunction {
    /** The accesses that are CPU instructions, and so fail with a signal. All other calls return errors. */
    private static final Set<CallType> INSTRUCTIONS =
            Set.of(CallType.READ, CallType.LOAD, CallType.LDG, CallType.CHECKED_LOAD, CallType.STORE, CallType.STG);

    /**
     * The reproducer tries each value of fail-nth up to twice the recorded value plus this margin.
     */
    private static final int SPARE_ALLOCATIONS = 8;

    /** Matches the names of the calls whose range the ABI allows to be given as a tagged pointer. */
    private static final String TAKES_TAGGED_POINTER =
            "madvise.*|collapse|ksm|m(un)?lock|munmap|mprotect|mremap|migrate|inspect|vmsplice";

    /**
     * A program numbers the granules of a page of this size. In a larger page, the macro {@code GRANULE} of helpers.txt
     * spreads those granules over the whole page.
     */
    private static final int SMALLEST_PAGE_SIZE = 4096;

    /** Matches a character that may not appear in the test's name, which becomes a C string. */
    private static final String UNSAFE_IN_NAME = "[^\\w :.-]";

    /** The counterexample: the failure, its program, and the settings of the kernel. */
    private final KernelCex cex;

    private final Program program;

    /** The statements so far. */
    private final List<String> lines = new ArrayList<>();

    /** The prefix of each added line: a tab inside the block of a process, and else empty. */
    private String indent = "";

    /** Whether the call whose result is checked has an injected failure, which must be turned off after it. */
    private boolean checkedCallIsInjected;

    /** The latest call that has chosen the enabled THP sizes. The initial value enables no size. */
    private Call currentThp = Call.of(CallType.THP);

    MainFunction(KernelCex cex) {
        this.cex = cex;
        this.program = cex.finding().program();
    }

    /**
     * Returns the lines of the function's body.
     *
     * @param seen what each call observed in the recorded run. If a call succeeded in that run but fails in the
     *     reproducer, the reproducer reports SKIP
     * @throws NoShortForm if an ordinary program cannot make the calls
     */
    List<String> statements(List<Observation> seen) throws NoShortForm {
        Failure failure = cex.finding().failure();
        // The wrong value that the last call has observed; null for a crash or a leak.
        Mismatch wrong = failure.mismatch();
        List<Call> calls = callsToMake(failure);
        if (wrong != null && seen.size() < calls.size()) {
            throw new NoShortForm("the calls do not complete");
        }
        addSettings();
        boolean checksFault = wrong != null && wrong.kind() == Kind.WRONG_FAULT;
        if (checksFault || seen.stream().anyMatch(MainFunction::faulted)) {
            add("catch_faults();");
        }
        boolean hasSeveralProcesses =
                calls.stream().anyMatch(call -> call.type() == CallType.FORK || call.type() == CallType.EXIT);
        if (hasSeveralProcesses) {
            lines.add("supervise();");
        }
        lines.add("");
        for (int i = 0; i < calls.size(); i++) {
            Call call = calls.get(i);
            if (hasSeveralProcesses) {
                openProcessBlock(calls, i);
            }
            if (wrong != null && i == calls.size() - 1) {
                checkedCallIsInjected = call.has(Arg.FAIL_NTH);
                if (checkedCallIsInjected) {
                    add("fail_nth(nth);");
                }
                addCheckedCall(call, wrong);
            } else if (call.has(Arg.FAIL_NTH)) {
                addInjected(call);
            } else {
                boolean hasSucceeded = i < seen.size() && seen.get(i).result() >= 0 && !faulted(seen.get(i));
                addCall(call, hasSucceeded);
            }
        }
        if (wrong == null) {
            addExit(hasSeveralProcesses);
        }
        if (hasSeveralProcesses) {
            // Close the last block. The processes that have skipped that block wait until they are killed.
            lines.addAll(List.of("}", "return pause();"));
        }
        return lines;
    }

    /**
     * Returns the calls up to the call with the wrong value, or all calls if the failure has no wrong value. Final
     * exits are dropped, since one process must remain to report.
     */
    private List<Call> callsToMake(Failure failure) {
        List<Call> calls = new ArrayList<>(
                failure.mismatch() == null ? program.calls() : program.calls().subList(0, failure.call()));
        while (!calls.isEmpty() && calls.get(calls.size() - 1).type() == CallType.EXIT) {
            calls.remove(calls.size() - 1);
        }
        return calls;
    }

    /**
     * Returns the statements that fork one child for each value of fail-nth. Only the children go on to make the calls.
     * Empty if no call has an injected failure.
     *
     * <p>The recorded value cannot be used as it is. The reproducer has other VMAs than the executor, so the same call
     * makes a different number of allocations. The recorded value only determines how many values are tried. Each child
     * has its value in the C variable {@code nth}.
     *
     * @throws NoShortForm if several calls have an injected failure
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
        int lastFailNth = 2 * injected.get(0).get(Arg.FAIL_NTH) + SPARE_ALLOCATIONS;
        // If all children have passed, the test passes. But for a crash or a leak, the code of ParentCheck decides.
        boolean hasParentCheck = cex.finding().failure().mismatch() == null;
        return List.of(
                "if (!with_each_failure(" + lastFailNth + "))", hasParentCheck ? "\treturn 0;" : "\treturn report(1);");
    }

    /**
     * Adds a call with an injected failure. If later calls rely on its effect, it is repeated after an error, as the
     * executor does.
     */
    private void addInjected(Call call) throws NoShortForm {
        // A system call is "invisible" if it must leave all data, tags and VMAs as they are.
        boolean isVisibleSyscall =
                !INSTRUCTIONS.contains(call.type()) && !call.type().invisible();
        // In a program with unchecked=yes any call may fail, and later calls depend only on the success of a fork.
        boolean isReliedOn = !program.setup().has(Arg.UNCHECKED) || call.type() == CallType.FORK;
        add("fail_nth(nth);");
        if (isVisibleSyscall && isReliedOn) {
            add("int error = ERROR_OF(" + expression(call) + ");");
            add("fail_nth(0);");
            add("if (error)");
            add("\tCHECK(" + expression(call) + ");");
        } else {
            addCall(call, /* mustSucceed= */ false);
            add("fail_nth(0);");
        }
    }

    /**
     * Opens an {@code if (turn(...))} block for the process that makes a call. Consecutive calls of one process share a
     * block. A fork ends its block, so that the child does not make the parent's next calls.
     */
    private void openProcessBlock(List<Call> calls, int index) {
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

    /**
     * Ends the process that has made the last call, and with it the others. The code of {@link ParentCheck} reports the
     * result.
     */
    private void addExit(boolean hasSeveralProcesses) {
        if (hasSeveralProcesses) {
            // If the last call is a fork, the new child also reaches this point. The C variable "running" is 0 in that
            // child, so the child waits and only its parent returns.
            lines.addAll(List.of("\twhile (!running)", "\t\tpause();"));
        }
        add("return 0;");
    }

    private static boolean faulted(Observation seen) {
        return seen.pages().stream().anyMatch(page -> page.fault() != Fault.NONE);
    }

    /** Adds the user's settings, and then those of the program's setup. */
    private void addSettings() throws NoShortForm {
        for (Setting setting : cex.settings()) {
            add("if (!access(\"" + setting.path() + "\", F_OK))");
            add("\t" + settingStatement(setting.path(), setting.value()));
        }
        // The setup has several templates, each with the C expression for a setting that it needs.
        for (String row : CTemplates.of(program.setup())) {
            add("CHECK(" + CTemplates.fill(row, values(program.setup())) + ");");
        }
        addThpSettings(program.setup());
    }

    private static String settingStatement(String path, String value) {
        return "CHECK(setting(\"" + path + "\", \"" + value + "\"));";
    }

    /** Adds the sysfs writes that change the enabled THP sizes to those of a call. */
    private void addThpSettings(Call wanted) {
        // A PMD maps as many pages as one page table has entries, and an entry has the size of a long.
        int pmdOrder = Integer.numberOfTrailingZeros(cex.pageSize() / Long.BYTES);
        for (int order = 1; order <= pmdOrder; order++) {
            boolean on = enablesOrder(wanted, order);
            if (on == enablesOrder(currentThp, order)) {
                continue;
            }
            // The PMD size has its files in the main directory, and each smaller size in a subdirectory.
            int kilobytes = (cex.pageSize() / 1024) << order;
            String directory = "/sys/kernel/mm/transparent_hugepage/"
                    + (order == pmdOrder ? "" : "hugepages-" + kilobytes + "kB/");
            // Anonymous memory has no folios of order 1.
            if (order > 1) {
                String off = order == pmdOrder ? "madvise" : "never";
                addSettingUnlessUsersOwn(directory + "enabled", on ? "always" : off);
            }
            // Arg.MAP is used if some mapping is not plain anonymous memory, and so may be shmem.
            if (program.uses(Arg.MAP)) {
                String off = order == pmdOrder ? "advise" : "never";
                addSettingUnlessUsersOwn(directory + "shmem_enabled", on ? "always" : off);
            }
        }
        currentThp = wanted;
    }

    /** Adds a write to a sysfs file, unless the user has set that file with {@code --set}. */
    private void addSettingUnlessUsersOwn(String path, String value) {
        if (cex.settings().stream().noneMatch(setting -> setting.path().equals(path))) {
            add(settingStatement(path, value));
        }
    }

    /**
     * Whether a setup or a THP call enables folios of an order. The call names one order, and with {@code smaller} also
     * enables all lower orders.
     */
    private static boolean enablesOrder(Call call, int order) {
        return order == call.get(Arg.ORDER) || (call.has(Arg.SMALLER) && order < call.get(Arg.ORDER));
    }

    /**
     * Adds a call whose result is not the failure. An instruction gets loops over its pages and granules.
     *
     * @param mustSucceed whether an error makes the reproducer report SKIP; if not, errors are ignored
     */
    private void addCall(Call call, boolean mustSucceed) throws NoShortForm {
        String code = expression(call);
        if (call.type() == CallType.THP) {
            addThpSettings(call);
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
            add(mustSucceed ? "CHECK(" + code + ");" : "(void)ERROR_OF(" + code + ");");
        }
    }

    /**
     * Adds the failing call and the check of its result.
     *
     * <p>For data, tags and VmLck (the amount of locked memory) the failure lists all allowed values, so any other
     * value fails the check. For other results that list may be incomplete, so the check looks only for the recorded
     * error:
     *
     * <ul>
     *   <li>An errno or a signal fails the check if it equals the recorded wrong value.
     *   <li>A number of pages that was too low fails the check if it is as low again, or lower.
     *   <li>A number of pages that was too high fails the check if it exceeds the expected number.
     * </ul>
     */
    private void addCheckedCall(Call call, Mismatch wrong) throws NoShortForm {
        long expected = wrong.allowed().get(0);
        if (wrong.kind() == Kind.WRONG_VMLCK) {
            addVerdictForValues(expression(call), "locked pages", wrong.allowed());
        } else if (wrong.kind() == Kind.WRONG_RESULT && (wrong.found() < 0 || expected < 0)) {
            // A negative result is an errno. The results in the next two cases are numbers of pages.
            addVerdict(
                    "ERROR_OF(" + expression(call) + ")",
                    "errno",
                    errnoName(expected),
                    "value != " + errnoName(wrong.found()));
        } else if (wrong.kind() == Kind.WRONG_RESULT && wrong.found() < expected) {
            addVerdict(expression(call), "pages", "more than " + wrong.found(), "value > " + wrong.found());
        } else if (wrong.kind() == Kind.WRONG_RESULT) {
            addVerdict(expression(call), "pages", "at most " + expected, "value <= " + expected);
        } else {
            addCheckedAccess(call, wrong);
        }
    }

    /**
     * Adds a failing access: first to the pages before the wrong page, and then to the wrong page alone, with the
     * check.
     */
    private void addCheckedAccess(Call call, Mismatch wrong) throws NoShortForm {
        if (wrong.page() > 0) {
            addCall(call.with(Arg.LEN, wrong.page()), /* mustSucceed= */ true);
        }
        Call accessToWrongPage = call.with(Arg.VA, call.va() + wrong.page()).with(Arg.LEN, 1);
        if (wrong.kind() == Kind.WRONG_FAULT) {
            addFaultCheck(accessToWrongPage, wrong);
        } else {
            addContentCheck(accessToWrongPage, wrong);
        }
    }

    /** Adds a read of the one granule whose data or tag is wrong, and its check. */
    private void addContentCheck(Call access, Mismatch wrong) throws NoShortForm {
        boolean tags = wrong.kind() == Kind.LOST_TAGS || wrong.kind() == Kind.WRONG_TAGS;
        Call read = access;
        if (access.type() == CallType.READ) {
            // A "read" gets both data and tags, but the check needs only the part that was wrong.
            read = access.as(tags ? CallType.LDG : CallType.LOAD);
        }
        String code = expression(read.with(Arg.GRANULE, wrong.granule()));
        addVerdictForValues(code, tags ? "tag" : "data", wrong.allowed());
    }

    /** Adds an access that has wrongly faulted or not faulted, and its check. */
    private void addFaultCheck(Call access, Mismatch wrong) throws NoShortForm {
        // The mismatch records each fault by its ordinal.
        Fault found = Fault.values()[(int) wrong.found()];
        if (INSTRUCTIONS.contains(access.type())) {
            Fault expected = Fault.values()[wrong.allowed().get(0).intValue()];
            // The handler of catch_faults() stores the signal in "caught".
            add("caught = 0;");
            addCall(access, /* mustSucceed= */ true);
            addVerdict("caught", "signal", signalName(expected), "value != " + signalName(found));
        } else {
            // A system call reports a fault as an error. Expect the opposite of what was recorded.
            long expectedErrors = found == Fault.NONE ? 1 : 0;
            addVerdictForValues(expression(access) + " == -1", "errors", List.of(expectedErrors));
        }
    }

    /** The C name of the errno in a result, such as {@code EINVAL}; "0" for a success. */
    private static String errnoName(long result) {
        return result < 0 ? Errno.text(result).replace("-", "") : "0";
    }

    private static String signalName(Fault fault) {
        return switch (fault) {
            case NONE -> "0";
            case SIGBUS -> "SIGBUS";
            default -> "SIGSEGV";
        };
    }

    /** Adds the last statements, which pass if {@code code} gives one of the allowed values. */
    private void addVerdictForValues(String code, String label, List<Long> allowed) {
        String values = allowed.stream().map(String::valueOf).collect(Collectors.joining(" or "));
        String isAllowed =
                "value == " + allowed.stream().map(String::valueOf).collect(Collectors.joining(" || value == "));
        addVerdict(code, label, values, isAllowed);
    }

    /**
     * Adds the last statements, which evaluate an expression, print its value and report the result. With injected
     * failures there is a child for each value of fail-nth (see {@link #injectionLoop}). Only a child that fails
     * reports; a child that passes just exits, so that the next value of fail-nth is tried.
     *
     * @param code the C expression, whose result is stored in the variable {@code value}
     * @param label what the value is, for the message
     * @param expected the expected value in words, for the message
     * @param passes a C condition on {@code value}
     */
    private void addVerdict(String code, String label, String expected, String passes) {
        add("long value = " + code + ";");
        if (checkedCallIsInjected) {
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

    /** The C expression that makes a call. */
    private String expression(Call call) throws NoShortForm {
        return CTemplates.fill(CTemplates.of(call).get(0), values(call));
    }

    /**
     * Returns the values of all placeholders in the templates for a call. A placeholder is a name in braces, such as
     * <code>{len}</code>. Each argument of a call has a placeholder, and two helper methods add more. In the loops of
     * an access, {@code i} counts pages and {@code g} granules.
     */
    Map<String, Object> values(Call call) {
        Map<String, Object> values = new HashMap<>();
        for (Arg arg : Arg.values()) {
            // An argument that the call does not take comes from the setup.
            Call source = call.type().takes(arg) ? call : program.setup();
            values.put(arg.text(), source.get(arg));
        }
        putCallValues(call, values);
        putProgramValues(values);
        return values;
    }

    /** Adds the placeholders for the addresses of a call, and for the value that it stores. */
    private void putCallValues(Call call, Map<String, Object> values) {
        // PAGE(n) is the address of page n, and {va} is the call's first page. The template {va:a;b} gives a if va is
        // 0, and else b. Here a is empty and b is "{va} + ". So the result is PAGE(i) for va 0, and PAGE(3 + i) for va
        // 3.
        String pageInLoop = "PAGE({va:;{va} + }i)";
        String page = tagged(call.has(Arg.LEN) ? pageInLoop : "PAGE({va})", call.get(Arg.VA_TAG));
        String granule = call.has(Arg.GRANULES) ? "g" : "{granule}";
        boolean namesGranule = call.has(Arg.GRANULE) || call.has(Arg.GRANULES);
        String rangeStart = tagged("PAGE({va})", rangeTag(call));

        values.put("pointer", rangeStart);
        values.put("range", rangeStart + ", {len} * SIZE");
        values.put("target", tagged("PAGE({to})", call.get(Arg.TO_TAG)));
        // The address that an instruction accesses.
        values.put("at", namesGranule ? page + " + GRANULE(" + granule + ")" : page);
        values.put("value", storedValue(call, granule));
        // Whether an mremap moves its range, or only resizes it.
        values.put("moves", call.get(Arg.TO) == call.va() ? 0 : 1);
    }

    /** Adds the placeholders that describe the whole program, for helpers.txt. A flag is 0 or 1. */
    private void putProgramValues(Map<String, Object> values) {
        // The size in bytes of what the program calls a page. Arg.HUGETLB is the order of a hugetlb page, or else 0.
        long unit = (long) cex.pageSize() << program.setup().get(Arg.HUGETLB);
        // For each page of the program, the hugetlb pool needs one page in the file and two in each process: a private
        // copy and a hugetlb reservation. The words of Arg.MM are the names of the possible processes.
        int processes = Arg.MM.words().size();
        int poolPages = (2 * processes + 1) * program.setup().get(Arg.PAGES);

        values.put("name", cex.finding().failure().title().replaceAll(UNSAFE_IN_NAME, "_"));
        values.put("page-size", cex.pageSize());
        values.put("unit", unit);
        values.put("unit-kb", unit / 1024);
        values.put("spread", unit > SMALLEST_PAGE_SIZE ? 1 : 0);
        values.put("pool-size", poolPages);
        // The byte that fills the source of UFFDIO_COPY.
        values.put("copied", Content.COPIED);
        // A data value from this one on is stored as pseudo-random bytes, which do not compress.
        values.put("noise", Content.NOISE);
        values.put("noisy", program.calls().stream().anyMatch(MainFunction::storesNoise) ? 1 : 0);
    }

    /** Whether a call may store data that stands for pseudo-random bytes; see {@link Content#NOISE}. */
    private static boolean storesNoise(Call call) {
        return call.type().takes(Arg.DATA) && (call.get(Arg.DATA) >= Content.NOISE || call.is(Arg.VARY, "by-granule"));
    }

    /**
     * The tag in the pointer to a call's range, or 0. With {@code setup tagged=yes}, each call that the ABI allows to
     * take a tagged pointer gets tag 1, unless it has its own.
     */
    private int rangeTag(Call call) {
        boolean takesTag = call.type().text().matches(TAKES_TAGGED_POINTER);
        return program.uses(Arg.TAGGED) && takesTag && !call.has(Arg.VA_TAG) ? 1 : call.get(Arg.VA_TAG);
    }

    /** Wraps the C expression for an address so that the pointer carries a tag, unless the tag is 0. */
    private static String tagged(String address, int tag) {
        return tag == 0 ? address : "TAGGED(" + address + ", " + tag + ")";
    }

    /** Returns the expression for the data or tag that a call stores, which may vary by page and by granule. */
    private static String storedValue(Call call, String granule) {
        boolean tags = call.type().takes(Arg.TAG);
        List<String> terms = new ArrayList<>(List.of(tags ? "{tag}" : "{data}"));
        // With "vary", the value counts up from page to page, and i is the index of the page.
        if (call.has(Arg.VARY) && call.has(Arg.LEN)) {
            terms.add("i");
        }
        if (call.is(Arg.VARY, "by-granule")) {
            terms.add(granule);
            // There are only 16 tags. Adding granule / 16 keeps the pattern from repeating every 16 granules.
            terms.add(granule + " / " + Content.TAGS);
        }
        if (terms.size() == 1) {
            return terms.get(0);
        }
        // Data must stay below TORN (255), the value by which the checker represents a garbled granule.
        int modulus = tags ? Content.TAGS : Content.TORN;
        return "(" + String.join(" + ", terms) + ") % " + modulus;
    }
}
