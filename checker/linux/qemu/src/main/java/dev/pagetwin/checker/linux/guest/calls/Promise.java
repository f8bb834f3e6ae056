package dev.pagetwin.checker.linux.guest.calls;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.ThreadAbi;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A guarantee from Linux's documentation, with its test programs. Its block in {@code promises.txt} has this form:
 *
 * <pre>
 * hwcap: a kernel with MTE sets HWCAP2_MTE
 *   rule ThreadAbi.STATE
 *   bug  abi.hwcap
 *   run  mte.state show=hwcap
 * </pre>
 *
 * @param rule the specification's constant that checks the promise; empty if it is not checked
 * @param bug the seeded bug in {@code cases.toml} that breaks the promise; empty if it is not checked
 * @param gap which part of the promise is not checked, and why; may be empty
 */
public record Promise(String name, String text, String rule, String bug, String gap, List<Program> programs) {
    /** Alternatives in braces. The call is repeated for each. */
    private static final Pattern CHOICE = Pattern.compile("\\{(.*?)}");

    /** A {@code run} line with just this word stands for all the programs that {@link TaggedCalls} generates. */
    private static final String TAGGED_CALLS = "TAGGED_CALLS";

    public static final List<Promise> ALL = Stream.of(
                    Resource.text(Promise.class, "promises.txt").split("\n\n"))
            .filter(block -> !block.startsWith("#"))
            .map(Promise::parse)
            .toList();

    /** Returns null if the call's result also depends on earlier calls. */
    public static @Nullable Promise testedBy(Call call) {
        String name = nameOfPromiseTestedBy(call);
        for (Promise promise : ALL) {
            if (promise.name.equals(name)) {
                return promise;
            }
        }
        return null;
    }

    public static boolean isTest(Program program) {
        return ALL.stream()
                .flatMap(promise -> promise.programs.stream())
                .anyMatch(test -> test.calls().equals(program.calls()));
    }

    /** The specification does not predict the results of an unchecked program, so only the base can judge it. */
    public boolean needsBase() {
        return programs.stream().anyMatch(program -> program.uses(Arg.UNCHECKED));
    }

    private static Promise parse(String block) {
        String[] heading = block.split(": |\n", 3);
        List<Program> programs = new ArrayList<>();
        for (String line : values(block, "run")) {
            if (line.equals(TAGGED_CALLS)) {
                programs.addAll(TaggedCalls.programs());
            } else {
                programs.add(program(line));
            }
        }
        return new Promise(
                heading[0],
                heading[1],
                field(block, "rule"),
                field(block, "bug"),
                field(block, "gap"),
                List.copyOf(programs));
    }

    private static List<String> values(String block, String key) {
        String prefix = "  " + key + " ";
        return block.lines()
                .filter(line -> line.startsWith(prefix))
                .map(line -> line.substring(prefix.length()).strip())
                .toList();
    }

    private static String field(String block, String key) {
        return String.join(" ", values(block, key));
    }

    private static Program program(String text) {
        List<String> calls = new ArrayList<>();
        if (!text.startsWith("setup")) {
            calls.add("setup");
        }
        for (String call : text.split(";")) {
            calls.addAll(expand(call));
        }
        return Program.parse(String.join(";", calls));
    }

    private static List<String> expand(String call) {
        Matcher choice = CHOICE.matcher(call);
        if (!choice.find()) {
            return List.of(call);
        }
        List<String> calls = new ArrayList<>();
        for (String word : String.valueOf(choice.group(1)).split(",")) {
            calls.addAll(expand(choice.replaceFirst(word)));
        }
        return calls;
    }

    /**
     * Names the most specific promise that a call tests: a tag check after a fork tests {@code inheritance}, not
     * {@code sync}. Returns the name of the promise, or null for a call whose result depends on earlier calls.
     */
    private static @Nullable String nameOfPromiseTestedBy(Call call) {
        return switch (call.type()) {
            case MTE_STATE, MTE_ACCESS -> ofThreadCall(call);
            // In some system calls, such as mmap(), a tag would give a page two addresses.
            case MTE_POINTER -> ThreadAbi.couldMakeAlias(call) ? "no-aliases" : "tagged-ranges";
            case MTE_REFUSAL -> ofRefusal(call);
            case GUEST_REFUSAL -> "guest-errors";
            default -> null;
        };
    }

    private static String ofThreadCall(Call call) {
        if (call.has(Arg.STORE_ONLY)) {
            return "store-only";
        }
        if (call.is(Arg.SHOW, "async-faults")) {
            return "async";
        }
        return switch (call.valueText(Arg.ACROSS)) {
            case "exec" -> "exec";
            case "fork", "clone" -> "inheritance";
            case "ptrace" -> "ptrace-control";
            default -> call.type() == CallType.MTE_STATE ? ofState(call) : ofAccess(call);
        };
    }

    private static String ofState(Call call) {
        return switch (call.valueText(Arg.SHOW)) {
            case "hwcap" -> "hwcap";
            case "regset" -> "ptrace-control";
            case "tco" -> "tco";
            case "generated-tags" -> "include-mask";
            case "preferred", "boot-preferred" -> "preferred-mode";
            default -> "per-thread";
        };
    }

    private static String ofAccess(Call call) {
        if (call.is(Arg.BY, "kernel-load") || call.is(Arg.BY, "kernel-store")) {
            return call.has(Arg.CHECKS) ? "kernel-accesses" : "tagged-buffers";
        }
        if (call.has(Arg.TCO)) {
            return "tco";
        }
        if (call.has(Arg.PREFERRED)) {
            return "preferred-mode";
        }
        // The remaining events, such as a context switch, must not mix up the settings of different threads.
        if (call.has(Arg.ACROSS)) {
            return "per-thread";
        }
        if (!call.has(Arg.CHECKS)) {
            return "no-checks";
        }
        return call.is(Arg.CHECKS, "sync") ? "sync" : "async";
    }

    private static String ofRefusal(Call call) {
        return switch (call.valueText(Arg.OF)) {
            case "set-arguments", "get-arguments", "unknown-bit", "disabled-abi" -> "prctl-errors";
            case "preference" -> "preferred-mode";
            case "store-only" -> "store-only";
            default -> "ptrace-tags";
        };
    }
}
