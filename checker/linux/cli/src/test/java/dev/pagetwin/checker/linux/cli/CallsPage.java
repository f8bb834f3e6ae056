package dev.pagetwin.checker.linux.cli;

import static dev.pagetwin.checker.cli.pages.MarkdownTable.code;

import dev.pagetwin.checker.cli.pages.MarkdownTable;
import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.Collection;
import java.util.Comparator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Generates the manual's reference of the calls of litmus tests. */
final class CallsPage {
    private static final String PAGE = """
            # Calls

            These are the calls that a [litmus test](write-a-litmus-test.md) can make, and that a report on a kernel prints.
            `pagetwin linux list calls madvise` prints those with that word, each with its arguments. The model has most of them, and skips a test that needs another.

            Every call but `setup` also takes %s.

            %s
            ## Arguments

            An argument that is left out has its first value.

            %s""";

    private CallsPage() {}

    static String text() {
        MarkdownTable calls = new MarkdownTable("call", "meaning", "arguments", "see");
        for (CallRow row : CallTable.rows()) {
            CallType type = row.type();
            calls.row(
                    code(type.text()),
                    row.meaning(),
                    names(type.args().stream()
                            .filter(arg -> !Arg.COMMON.contains(arg))
                            .toList()),
                    row.manPage());
        }
        MarkdownTable arguments = new MarkdownTable("argument", "values", "meaning");
        Stream.of(Arg.values())
                .sorted(Comparator.comparing(Arg::text))
                .forEach(arg -> arguments.row(code(arg.text()), values(arg), arg.meaning()));
        return PAGE.formatted(names(Arg.COMMON), calls, arguments);
    }

    private static String names(Collection<Arg> args) {
        return args.stream().sorted().map(arg -> code(arg.text())).collect(Collectors.joining(", "));
    }

    private static String values(Arg arg) {
        return arg.words().isEmpty() ? arg.min() + " to " + arg.max() : String.join(", ", arg.words());
    }
}
