package dev.pagetwin.checker.linux.triage.cex;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.linux.guest.vm.BootParameters;
import dev.pagetwin.checker.linux.guest.vm.CSources;
import dev.pagetwin.checker.linux.guest.vm.Disk;
import dev.pagetwin.checker.linux.guest.vm.QemuVersion;
import dev.pagetwin.checker.linux.guest.vm.Setting;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.guest.vm.VmHost;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Regression;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.search.translate.StepReplay;
import dev.pagetwin.checker.linux.search.translate.Translator;
import dev.pagetwin.checker.linux.search.translate.Untranslatable;
import dev.pagetwin.checker.linux.series.kbuild.program.UserProgram;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Errno;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Violation;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.spec.invariant.Invariant.Attribute;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.op.access.Ptrace;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Writes the <i>long</i> C reproducer of a failure: one C file that runs as init of a VM, without pagetwin. It works
 * for any program, unlike the short reproducers of the package {@code repro}.
 *
 * <p>The file is the source of the executor, our program in the guest that makes the calls, plus generated tables.
 * Normally pagetwin, on the host, sends the calls to the executor and judges the results. The tables replace the host:
 * they list the calls, the values to check and the <i>leak counters</i>, which are kernel counters that must not keep
 * growing when the calls are repeated.
 *
 * <p>The failure comes either from a real kernel, or from the <i>model</i>, pagetwin's Java implementation of Linux's
 * memory management.
 *
 * <p>A reproducer cannot see every failure, since it has no view of page tables or TLBs. A <i>blind spot</i> is a short
 * text that says why the reproducer may miss a certain failure. The reproducer then reports SKIP instead of a pass.
 */
public final class CReproducer {

    private static final String LICENSE = "// SPDX-License-Identifier: Apache-2.0\n";
    /**
     * A console report that starts with this text taints the kernel, as warnings and oopses do. Other reports may not.
     */
    private static final String BAD_PAGE = "BUG: Bad page";

    /** The blind spot for failures in page tables. */
    private static final String PAGE_TABLES_HIDDEN = "user space cannot see page tables: use pagetwin linux replay";

    /** The memory of each NUMA node in the suggested QEMU command. */
    private static final int NODE_MEGABYTES = 192;

    /** The page size that a reproducer for the model assumes. */
    private static final int MODEL_PAGE_SIZE = 4096;

    /** Matches the next line of a wrapped text as group 1: up to 69 characters before a space, or one longer word. */
    private static final String NEXT_LINE = "(.{1,69}|\\S+)(?: +|$)";

    /** Matches a character that may not appear in the test's name, which becomes a C string. */
    private static final String UNSAFE_IN_NAME = "[^\\w :.-]";

    /** The longest name of a test. */
    private static final int MAX_NAME_LENGTH = 60;

    /** The invariants whose violation a process can see, as a wrong value that it reads. */
    private static final Set<String> INVARIANTS_SEEN_BY_READS = Invariants.namesWith(Attribute.SHOWS_AS_WRONG_READ);

    /**
     * The contents of a reproducer's tables.
     *
     * @param checks the values that the calls must observe
     * @param counters the C rows of the leak counters to watch, such as the number of objects in a slab cache
     * @param blindSpot why the failure may be there although no check fails, or empty
     * @param dies whether the failure is the death of a process
     * @param endsEarly whether the failure is that the program does not complete
     * @param settings the values that the user has given for kernel files, such as sysfs files, with {@code --set}
     */
    private record Test(
            String name,
            int pageSize,
            Program program,
            List<ReproducerCheck> checks,
            String counters,
            String blindSpot,
            boolean dies,
            boolean endsEarly,
            List<Setting> settings) {}

    private CReproducer() {}

    /**
     * Returns the reproducer for a failure that was found on a kernel. It applies the user's {@code --set} settings,
     * and looks for the recorded failure.
     */
    public static String of(KernelCex cex) {
        Program program = cex.finding().program();
        Failure failure = cex.finding().failure();
        Violation.Mismatch wrongValue = failure.mismatch();
        List<ReproducerCheck> checks =
                wrongValue == null ? List.of() : List.of(ReproducerCheck.recorded(program, failure.call(), wrongValue));
        String counter =
                failure.source() == Failure.Source.LEAK ? leakCounterRow(failure.subject(), cex.pageSize()) : "";
        boolean dies = failure.kind() == Failure.Kind.PROCESS_DIED;
        String blindSpot = blindSpot(cex.finding(), cex.pageSize());
        List<String> notes = new ArrayList<>(List.of("Linux " + cex.kernel() + ": " + failure.text()));
        if (wrongValue != null && (program.uses(Arg.RACE) || program.uses(Arg.FAIL_NTH))) {
            notes.add(
                    "The check holds for what earlier calls observed in the recorded run. If a race or a failed allocation"
                            + " changes that, the value may be legal: pagetwin linux replay judges the whole run.");
        }

        if (failure.sensitive()) {
            // The failure could be a security bug, so the file gets a warning.
            notes.add(KernelCexText.SENSITIVE);
        }
        return source(
                new Test(
                        failure.title(),
                        cex.pageSize(),
                        program,
                        checks,
                        counter,
                        blindSpot,
                        dies,
                        Regression.isEarlyEnd(failure),
                        cex.settings()),
                notes);
    }

    /** Returns why the reproducer may miss a recorded failure, or an empty string if it can see it. */
    private static String blindSpot(Finding finding, int pageSize) {
        Failure failure = finding.failure();
        boolean hasValue = failure.mismatch() != null;
        if (!finding.earlier().isEmpty()) {
            return "the failure needs earlier programs, which only pagetwin linux replay runs";
        }
        // A failure has a counter file if the kernel crashed while pagetwin was reading a leak counter from that file.
        if (failure.counterFile() != null) {
            return "the failure needs a read of a counter's file: use pagetwin linux replay";
        }
        // Real hardware loses its memory tags during hibernation, but QEMU keeps them. pagetwin's QEMU plugin clears
        // them, and the reproducer runs without that plugin.
        if (hasValue && finding.program().calls().stream().anyMatch(call -> call.type() == CallType.HIBERNATE)) {
            return "a resume keeps all tags unless the plugin clears them: use pagetwin linux replay";
        }
        boolean dies = failure.kind() == Failure.Kind.PROCESS_DIED;
        // The source is the check that has found the failure. OBSERVATION checks what a process sees. BASE compares a
        // run with the kernel without the patch. MONITOR checks the rules for page tables and TLBs.
        return switch (failure.source()) {
            case OBSERVATION, BASE ->
                hasValue || dies || Regression.isEarlyEnd(failure)
                        ? ""
                        : "the counterexample records no value to check";
            case PAGE_TABLES -> PAGE_TABLES_HIDDEN;
            case INVARIANTS -> "a process cannot see the kernel's counts, flags and PTEs: use pagetwin linux replay";
            case MONITOR -> "a process cannot see what a TLB may hold: use pagetwin linux replay";
            case LEAK -> blindSpotOfLeak(failure, pageSize);
            case CRASH ->
                taintsKernel(failure) ? "" : "this report may not taint the kernel: look for it on the console";
        };
    }

    /** Whether a crash is sure to taint the kernel or to stop it, which is how the reproducer notices a crash. */
    private static boolean taintsKernel(Failure crash) {
        boolean isOnlyLogged = crash.kind() == Failure.Kind.REPORT || crash.kind() == Failure.Kind.STACK_DUMP;
        return !isOnlyLogged || crash.subject().startsWith(BAD_PAGE);
    }

    /**
     * Returns why the reproducer may miss a violation of the invariants with these names. Returns an empty string if
     * the violation shows in what the reproducer reads.
     */
    private static String blindSpotOfInvariants(List<String> violatedInvariants) {
        if (violatedInvariants.stream().anyMatch(INVARIANTS_SEEN_BY_READS::contains)) {
            return "";
        }
        if (violatedInvariants.stream().anyMatch(invariant -> invariant.startsWith("Contpte"))) {
            return PAGE_TABLES_HIDDEN;
        }
        return "the failure is in kernel state that user space may not see";
    }

    /**
     * Returns the reproducer for a counterexample of the model. The model's steps are translated to calls that should
     * make a real kernel take the same steps, and the result of each read is checked. The reproducer assumes a kernel
     * with 4K pages and every feature.
     *
     * @throws Untranslatable if user space cannot cause a step, or the program would expose another owner's memory
     */
    public static String of(Counterexample cex) throws Untranslatable {
        if (couldExposeOtherOwner(cex)) {
            throw new Untranslatable("it could expose another owner's data or tags");
        }
        // Describe that assumed kernel: it has no name, and its map of missing features is empty.
        Capabilities kernel = new Capabilities("", MODEL_PAGE_SIZE, Map.of(), /* countsSlabs= */ true);
        Program program = Translator.translate(cex, kernel);
        // The divergence describes how the model has departed from the specification.
        List<String> violatedInvariants = cex.divergence().broken();
        boolean leaks = violatedInvariants.stream().anyMatch(StepReplay.LEAKS::contains);
        // The model can leak three things: saved tags (which Linux allocates from kmalloc-128), swap slots and pages.
        String counters = leaks
                ? Stream.of("kmalloc-128 objects", "swap slots", "pages")
                        .map(name -> leakCounterRow(name, kernel.pageSize()))
                        .collect(Collectors.joining())
                : "";
        String blindSpot = leaks ? "" : blindSpotOfInvariants(violatedInvariants);
        List<String> notes = new ArrayList<>(List.of(
                cex.id() + " " + cex.divergence().summary(),
                "The calls ask the kernel for the model's steps, and then read all data and tags. The kernel may decline"
                        + " one, such as a swap-out. pagetwin linux replay notices that; this program does not."));
        Translator.caveats(cex, kernel).forEach(caveat -> notes.add("Differs from the model: " + caveat + "."));
        return source(
                new Test(
                        cex.id(),
                        kernel.pageSize(),
                        program,
                        // A check for each value that the specification predicts for the program.
                        Expectations.of(program),
                        counters,
                        blindSpot,
                        /* dies= */ false,
                        /* endsEarly= */ false,
                        /* settings= */ List.of()),
                notes);
    }

    /**
     * Whether a counterexample lets one process see the data or tags of another process, either through a bug or with
     * ptrace. No reproducer is written for it, since the program could serve as an exploit.
     */
    private static boolean couldExposeOtherOwner(Counterexample cex) {
        return cex.divergence().leaksInformation()
                || cex.divergence().differences().stream().anyMatch(Difference::showsForeignValue)
                || cex.ops().stream().anyMatch(Ptrace.Peek.class::isInstance);
    }

    /**
     * Assembles the file from these parts, in order: the comment, the header with the constants that the host and the
     * executor share, reproducer.h, the tables, the executor's other headers, and reproducer.c with {@code main()}.
     */
    private static String source(Test test, List<String> notes) {
        StringBuilder text = new StringBuilder(LICENSE + headerComment(test, notes));
        for (String line :
                CSources.EXECUTOR.body(CSources.PROTOCOL_HEADER).lines().toList()) {
            // Wrap the long lines of that header, except for preprocessor directives, which must stay on one line.
            boolean wraps = line.length() > KernelCexText.WIDTH && !line.startsWith("#");
            text.append(wraps ? String.join("\n\t", wrap(line)) : line).append('\n');
        }
        text.append(executorFile("reproducer.h")).append(tables(test));
        for (String header : CSources.EXECUTOR.withIncludes("program.h")) {
            if (!header.equals(CSources.PROTOCOL_HEADER)) {
                text.append(executorFile(header));
            }
        }
        return text.append(executorFile("reproducer.c")).toString();
    }

    /** One of the executor's source files, without its licence line. */
    private static String executorFile(String name) {
        return CSources.EXECUTOR.body(name).replace(LICENSE, "\n");
    }

    /** Returns the initializer of a {@code struct leak_counter} of reproducer.h; empty if there is no such counter. */
    private static String leakCounterRow(String name, int pageSize) {
        LeakCounter counter = LeakCounter.named(name, pageSize).orElse(null);
        if (counter == null) {
            return "";
        }
        String label = counter.unit().isEmpty() ? name : name + " in" + counter.unit();
        StringBuilder text = new StringBuilder("\t{ \"" + label + "\", {\n");
        // A counter is a sum of terms. Each term is a factor times the number that a key names in a kernel file.
        for (LeakCounter.Term term : counter.terms()) {
            text.append("\t\t{ " + term.factor() + ", \"" + term.path() + "\", \"" + term.key() + "\" },\n");
        }
        return text.append("\t} },\n").toString();
    }

    /** The comment at the top of the file: the notes, and how to build and run it. */
    private static String headerComment(Test test, List<String> notes) {
        List<String> paragraphs = new ArrayList<>(notes);
        if (!test.blindSpot().isEmpty()) {
            paragraphs.add("Reports SKIP unless a check fails, because " + test.blindSpot() + ".");
        }
        paragraphs.add(
                "Generated by pagetwin. It repeats the calls in program[] below, prints KTAP and powers off. \"not ok\""
                        + " means that a check failed, a leak counter kept growing or the kernel became tainted. After a panic or a lockup there is no result line.");
        // ONLY_AS_INIT is the warning that the program must run only as init of a VM.
        paragraphs.add(UserProgram.ONLY_AS_INIT + " The kernel needs " + test.pageSize() / 1024
                + "K pages, MTE, memory cgroups, debugfs, devtmpfs and the driver of the swap device. Add any modules to the archive as"
                + " 0.ko, 1.ko and so on, in loading order.");
        paragraphs.add("With QEMU 10.2 or newer, give -cpu " + new QemuVersion(10, 2).cpu() + " instead.");
        List<String> lines = new ArrayList<>();
        for (String paragraph : paragraphs) {
            // An asterisk could end the C comment.
            lines.addAll(wrap(Output.oneLine(paragraph).replace('*', '.')));
            lines.add("");
        }
        commands(test.program()).forEach(command -> command.lines().forEach(line -> lines.add("  " + line)));
        return lines.stream()
                .map(line -> (" * " + line).stripTrailing())
                .collect(Collectors.joining("\n", "/*\n", "\n */\n\n"));
    }

    /** Returns the shell commands that build and boot the reproducer. */
    private static List<String> commands(Program program) {
        List<String> qemu =
                new ArrayList<>(new VmConfig(VmHost.PLAIN, Path.of("Image"), Path.of("init.cpio"), NODE_MEGABYTES)
                        .forSetup(program.setup())
                        .command());
        // That is the QEMU command that pagetwin itself would run. Remove pagetwin's plugin with its argument, put the
        // console on the terminal, and quote the words for a shell.
        int plugin = qemu.indexOf("-plugin");
        qemu.subList(plugin, plugin + 2).clear();
        qemu.set(qemu.indexOf("-serial") + 1, "stdio");
        qemu.replaceAll(word -> word.replace(BootParameters.CONSOLE, "console=ttyAMA0"));
        qemu.replaceAll(word -> word.contains(" ") ? '"' + word.strip() + '"' : word);
        // The setup, which holds the program's settings, says which kind of file the program maps.
        Disk disk = program.setup().is(Arg.FILE, "large-blocks") ? Disk.LARGE_BLOCKS : Disk.ORDINARY;
        boolean needsDisk =
                usesDisk(program.setup()) || program.calls().stream().anyMatch(CReproducer::usesDisk);
        return Stream.of(
                        "aarch64-linux-gnu-gcc -O2 -static -nostdlib -ffreestanding -fno-stack-protector -mgeneral-regs-only -o init reproducer.c",
                        needsDisk ? "mke2fs -qF " + disk.arguments() : "",
                        "ls init" + (needsDisk ? " " + disk.image() : "") + " | cpio -o -H newc >init.cpio",
                        String.join(" ", qemu))
                .map(command -> String.join(" \\\n  ", wrap(command)))
                .toList();
    }

    /** Whether a call needs a file system on a disk: for a mapped file, a swap file or direct I/O. */
    private static boolean usesDisk(Call call) {
        return call.has(Arg.FILE)
                || call.is(Arg.SWAP, "file")
                || call.type().text().startsWith("direct.");
    }

    /** Wraps a text at 69 columns. A longer word stays whole, since it may be part of a command. */
    private static List<String> wrap(String text) {
        return text.replaceAll(NEXT_LINE, "$1\n").lines().toList();
    }

    /** The generated part of the C file. reproducer.h declares the structures. */
    private static String tables(Test test) {
        String name = test.name().replaceAll(UNSAFE_IN_NAME, "_");
        return """

                static struct test test = {
                \t.name = "%s",
                \t.page_size = %s,
                \t.process_dies = %s,
                \t.must_complete = %s,
                \t.blind_spot = "%s",
                };

                /* Written at boot, before the swap devices are made. */
                static const struct setting user_settings[] = {
                %s\t{}
                };

                /* va, len, to and off count pages. len, granules and pages default to 1. */
                static struct call program[] = {
                %s};

                /* If one of these fails, the run says nothing. */
                static const u8 must_succeed[CALL_TYPES] = {
                \t[CALL_SETUP] = 1,
                %s};

                static const struct check checks[] = {
                \t/* call, field, first and last page, first and last granule, rule, values */
                %s\t{}
                };

                static const struct leak_counter leak_counters[] = {
                %s\t{}
                };

                /* From 1 on. */
                static const char *const errno_names[] = {
                \t%s
                };
                """.formatted(
                        name.substring(0, Math.min(name.length(), MAX_NAME_LENGTH)),
                        test.pageSize(),
                        test.dies() ? 1 : 0,
                        test.endsEarly() ? 1 : 0,
                        test.blindSpot(),
                        settingRows(test),
                        programRows(test.program()),
                        mustSucceedRows(test),
                        test.checks().stream().map(ReproducerCheck::row).collect(Collectors.joining()),
                        test.counters(),
                        String.join("\n\t", wrap(errnoNames())));
    }

    /**
     * The rows of {@code program[]}: the setup, and then each call. A row sets only the arguments that differ from
     * their defaults.
     */
    private static String programRows(Program program) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i <= program.calls().size(); i++) {
            Call call = i == 0 ? program.setup() : program.calls().get(i - 1);
            text.append("\t[" + i + "] = { .type = CALL_" + call.type());
            call.type().args().stream()
                    .filter(call::has)
                    .forEach(arg -> text.append(", ." + Output.lower(arg) + " = " + cConstant(arg, call.get(arg))));
            text.append(" },\n");
        }
        return text.toString();
    }

    /** The C for an argument's value: a number, or a constant such as {@code ARG_SWAP_LOOP} if the value has a name. */
    private static String cConstant(Arg arg, int value) {
        // words() lists the names of an argument's values. A number has no names, and a flag has "no" and "yes".
        boolean isNumberOrFlag = arg.words().isEmpty() || arg.words().contains("yes");
        return isNumberOrFlag
                ? Integer.toString(value)
                : "ARG_" + arg + "_" + arg.text(value).replaceAll("\\W", "_").toUpperCase(Locale.ROOT);
    }

    private static String settingRows(Test test) {
        return test.settings().stream()
                .map(setting -> "\t{ \"" + setting.path() + "\", \"" + setting.value() + "\\n\" },\n")
                .collect(Collectors.joining());
    }

    /** The rows of {@code must_succeed[]}: the types of the calls that are neither expected nor allowed to fail. */
    private static String mustSucceedRows(Test test) {
        // The kernel must reject a call that has Arg.ERROR, and a call whose type is a "refusal". In a program with
        // Arg.UNCHECKED, the specification does not define the results, so any call may fail.
        return test.program().calls().stream()
                .filter(call -> !call.has(Arg.ERROR) && !call.type().refusal())
                .map(Call::type)
                .filter(type -> !type.mayReturnError() && !test.program().uses(Arg.UNCHECKED))
                .distinct()
                .map(type -> "\t[CALL_" + type + "] = 1,\n")
                .collect(Collectors.joining());
    }

    /** The names of the common errnos as C strings, separated by commas. */
    private static String errnoNames() {
        return Errno.common().stream().map(error -> '"' + error + '"').collect(Collectors.joining(", "));
    }

    /** Returns why the reproducer may miss a leak, or an empty string if it can watch the counter. */
    private static String blindSpotOfLeak(Failure leak, int pageSize) {
        LeakCounter counter = LeakCounter.named(leak.subject(), pageSize).orElse(null);
        if (counter == null) {
            return "no counter is known for this leak: use pagetwin linux replay";
        }
        // A "clamped" counter is shown as 0 when it is negative, so its file may hide that it keeps falling.
        return counter.mayBeClamped() ? "the kernel shows a negative counter as 0: use pagetwin linux replay" : "";
    }
}
