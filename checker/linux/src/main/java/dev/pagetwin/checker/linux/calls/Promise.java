package dev.pagetwin.checker.linux.calls;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.spec.syscall.Program;
import java.util.List;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One promise of the MTE or tagged-address ABI, from {@code promises.txt}.
 *
 * @param rule the rule of the specification that judges it; empty if it is not checked
 * @param bug the case of {@code cases.toml} that breaks it; empty if it is not checked
 * @param gap what is not checked, and why; may be empty
 * @param programs those that every check runs for it
 */
public record Promise(String name, String text, String rule, String bug, String gap, List<Program> programs) {
    private static final Pattern CHOICE = Pattern.compile("\\{(.*?)}");

    public static final List<Promise> ALL = Stream.of(
                    Resource.text(Promise.class, "promises.txt").split("\n\n"))
            .filter(block -> !block.startsWith("#"))
            .map(Promise::parse)
            .toList();

    private static Promise parse(String block) {
        Function<String, Stream<String>> lines = key -> block.lines()
                .filter(line -> line.startsWith("  " + key + " "))
                .map(line -> line.strip().substring(key.length()).strip());
        UnaryOperator<String> field = key -> lines.apply(key).collect(Collectors.joining(" "));
        String[] head = block.split(": |\n", 3);
        List<Program> programs = lines.apply("run").map(Promise::program).toList();
        return new Promise(head[0], head[1], field.apply("rule"), field.apply("bug"), field.apply("gap"), programs);
    }

    private static Program program(String text) {
        return Program.parse(Stream.of(text.split(";"))
                .flatMap(Promise::expand)
                .collect(Collectors.joining(";", text.startsWith("setup") ? "" : "setup;", "")));
    }

    private static Stream<String> expand(String call) {
        Matcher choice = CHOICE.matcher(call);
        return !choice.find()
                ? Stream.of(call)
                : Stream.of(String.valueOf(choice.group(1)).split(","))
                        .flatMap(word -> expand(choice.replaceFirst(word)));
    }
}
