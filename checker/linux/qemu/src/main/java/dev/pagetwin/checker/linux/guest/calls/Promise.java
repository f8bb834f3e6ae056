package dev.pagetwin.checker.linux.guest.calls;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One guarantee that Linux's documentation makes about MTE or tagged addresses, with the programs that test it.
 *
 * <p>The resource {@code promises.txt} has a block of lines for each promise. The first line has the name and the text.
 * The indented lines begin with {@code rule}, {@code bug}, {@code gap} or {@code run}. For example:
 *
 * <pre>
 * hwcap: a kernel with MTE sets HWCAP2_MTE
 *   rule ThreadAbi.STATE
 *   bug  abi.hwcap
 *   run  mte.state show=hwcap
 * </pre>
 *
 * @param rule the Java constant in the specification that decides whether a kernel keeps the promise; empty if the
 *     promise is not checked
 * @param bug the name of an artificial kernel bug, in the benchmark {@code cases.toml}, that breaks the promise; empty
 *     if the promise is not checked
 * @param gap which part of the promise is not checked, and why; may be empty
 * @param programs the test programs from the {@code run} lines. A program is a list of calls, which are system calls
 *     or memory accesses
 */
public record Promise(String name, String text, String rule, String bug, String gap, List<Program> programs) {
    /** Alternatives in a call, such as <code>{load,store}</code>. The call is repeated for each alternative. */
    private static final Pattern CHOICE = Pattern.compile("\\{(.*?)}");

    /** A {@code run} line with just this word stands for all the programs that {@link TaggedCalls} generates. */
    private static final String TAGGED_CALLS = "TAGGED_CALLS";

    /** All promises, in the order of the file. Blank lines separate the blocks, and a comment block is skipped. */
    public static final List<Promise> ALL = Stream.of(
                    Resource.text(Promise.class, "promises.txt").split("\n\n"))
            .filter(block -> !block.startsWith("#"))
            .map(Promise::parse)
            .toList();

    /** Returns the promise that a call tests. Returns null if the call's result also depends on earlier calls. */
    public static @Nullable Promise testedBy(Call call) {
        String name = PromiseNames.of(call);
        for (Promise promise : ALL) {
            if (promise.name.equals(name)) {
                return promise;
            }
        }
        return null;
    }

    /** Whether a program makes exactly the calls of one of the promises' programs. */
    public static boolean isTest(Program program) {
        return ALL.stream()
                .flatMap(promise -> promise.programs.stream())
                .anyMatch(test -> test.calls().equals(program.calls()));
    }

    /**
     * Whether this promise can be checked only by a comparison with the base, which is the kernel without the patch.
     * That is so if one of its programs is marked "unchecked": the specification does not predict its results.
     */
    public boolean needsBase() {
        return programs.stream().anyMatch(program -> program.uses(Arg.UNCHECKED));
    }

    private static Promise parse(String block) {
        // Splits into the name, the text, and the rest of the block.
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

    /** Finds the lines of a block that start with {@code key}, and returns the text after the key on each. */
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

    /**
     * Parses a {@code run} line. A program begins with the call "setup", which holds its settings and may be omitted.
     */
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

    /** Returns one call for each combination of the alternatives in {@code call}. See {@link #CHOICE}. */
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
}
