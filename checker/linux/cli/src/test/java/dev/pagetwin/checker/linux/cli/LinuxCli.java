package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.cli.CliRun;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine;

/** Runs the commands of {@code pagetwin linux} in this JVM. */
final class LinuxCli {
    private LinuxCli() {}

    /** @param arguments the words after {@code pagetwin linux} */
    static CliRun of(Object... arguments) {
        List<String> words = Stream.of(arguments).map(Object::toString).toList();
        CliRun result = CliRun.of((Object[]) line(words));
        if (words.contains("--source")) {
            result.assertShortIfASearchPassed(words);
        }
        return result;
    }

    /** The words after {@code pagetwin}. */
    static String[] line(List<String> arguments) {
        return Stream.concat(Stream.of("linux"), arguments.stream()).toArray(String[]::new);
    }

    /** The parser of {@code pagetwin linux}, with all its commands. */
    static CommandLine parser() {
        return CliRun.parser().getSubcommands().get("linux");
    }
}
