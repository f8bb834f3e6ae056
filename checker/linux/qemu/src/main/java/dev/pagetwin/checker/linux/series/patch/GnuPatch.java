package dev.pagetwin.checker.linux.series.patch;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Applies a diff with GNU patch to a copy of the sources, and turns its output into errors and notes for the user. */
final class GnuPatch {
    /** Matches {@code patching file mm/swap.c}, or a quoted header such as {@code |+++ b/mm/swap.c}. */
    private static final Pattern CURRENT_FILE =
            Pattern.compile("(?:patching (?:file|symbolic link) |\\|(?:\\+\\+\\+|---|diff --git) [^/\\s]+/)(\\S+).*");

    private static final Pattern FUZZ = Pattern.compile("Hunk #\\d+ succeeded at (\\d+) with fuzz .*");
    private static final Pattern FAILED = Pattern.compile("Hunk #(\\d+) FAILED at (\\d+)(.*)\\.");
    private static final Pattern UNINFORMATIVE = Pattern.compile("Hunk #\\d+ succeeded .*"
            + "|\\d+ out of \\d+ hunks? .*"
            + "|[|(-].*"
            + "|can't find file .*|Perhaps you .*|The text leading .*"
            + "|");

    private GnuPatch() {}

    /** Returns the errors. Hunks that needed fuzz go into {@code notes}. */
    static List<String> apply(Diff diff, Path copy, Path scratch, Notes notes) throws IOException {
        if (diff.paths().isEmpty()) {
            return List.of("no file header has a directory in it, as patch -p1 needs");
        }
        Path patch = Subprocess.findOnPath("patch");
        if (patch == null) {
            throw new SetupException("patch: not found; install GNU patch to apply a series");
        }
        Subprocess.Result result = new Subprocess(
                        patch.toString(),
                        "--strip=1",
                        // No questions, and a patch that looks reversed fails.
                        "--batch",
                        "--forward",
                        // Fetch nothing from version control, and leave no backup or reject files.
                        "--get=0",
                        "--no-backup-if-mismatch",
                        "--reject-file=-",
                        "--quoting-style=literal",
                        "--input=" + Files.writeString(scratch.resolve("input"), diff.text(), ISO_8859_1))
                .inDirectory(copy)
                .run(scratch, Duration.ofMinutes(10));
        List<String> failures = readPatchOutput(result.out() + result.err(), notes);
        if (result.succeeded()) {
            return List.of();
        }
        return failures.isEmpty() ? List.of(result.errorLine()) : failures;
    }

    private static List<String> readPatchOutput(String output, Notes notes) {
        List<String> failures = new ArrayList<>();
        String file = "";
        // GNU patch breaks some of its sentences before "which". Join them, so that each message is one line.
        for (String line : output.replace(",\nwhich", ", which").lines().toList()) {
            Matcher named = CURRENT_FILE.matcher(line);
            Matcher fuzz = FUZZ.matcher(line);
            Matcher failed = FAILED.matcher(line);
            if (named.matches()) {
                file = String.valueOf(named.group(1));
            } else if (fuzz.matches()) {
                notes.add(Notes.Kind.FUZZ, file + ":" + fuzz.group(1));
            } else if (failed.matches()) {
                failures.add("hunk " + failed.group(1) + " at " + file + ":" + failed.group(2) + " does not apply"
                        + failed.group(3));
            } else if (line.startsWith("Reversed ")) {
                failures.add("the tree already has the change to " + file + ", or the patch is reversed");
            } else if (line.startsWith("No file to patch")) {
                failures.add("the tree has no " + file);
            } else if (!UNINFORMATIVE.matcher(line).matches()) {
                // Pass on any other message, but reword it to fit into our error, which already names the patch.
                failures.add(line.replace("  Skipping patch.", "").replace("The next patch", "it"));
            }
        }
        return failures;
    }
}
