package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.report.Redaction;
import dev.pagetwin.checker.linux.report.Redaction.Exposure;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.model.cex.Counterexamples;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/**
 * Turns failures into counterexample files and test results. The file of a withheld failure, which may reveal a
 * security bug of a released kernel, goes to a directory that only the user can read.
 */
public record FailureReporter(KernelTarget target, Capabilities features, RunContext context) {
    /** Writes the counterexample unless the bug is known. */
    TestResult resultWithCounterexample(Bug bug, List<String> listing) {
        Finding finding = bug.finding();
        TestResult test = resultWithoutFile(fileNameStem(finding), bug, listing);
        if (bug.isKnown()) {
            return test;
        }
        boolean withheld = isWithheld(bug);
        Path file = path(test.name() + Counterexamples.EXTENSION, withheld);
        boolean written = writeCounterexample(finding, file, withheld);
        if (withheld) {
            // Do not attach the file to the result, since the HTML report would then copy it to a public place.
            return written ? test.withDetail(Redaction.ADVICE + "\nwritten to " + file) : test;
        }
        if (!written) {
            // There is no file, so put its contents into the result.
            return test.withDetail(cex(finding, file).print(listing));
        }
        TestResult.Location firstLineOfFile =
                new TestResult.Location(file.toString(), 1, finding.failure().title(), List.of());
        return test.withCounterexample(file).withLocation(firstLineOfFile);
    }

    TestResult resultWithoutFile(String name, Bug bug, List<String> listing) {
        boolean hasBase = target.base() != null;
        return Redaction.result(name, bug, hasBase, exposureOf(bug), listing);
    }

    boolean isWithheld(Bug bug) {
        return exposureOf(bug).withholds(bug.finding());
    }

    /** With a base, always: a program that is harmless on the patched kernel may crash the base. */
    boolean isWithheldUntilJudged(Finding finding) {
        return target.base() != null || Redaction.withholds(finding);
    }

    Exposure exposureOf(Bug bug) {
        if (mayShowSecurityBugOfBase(bug)) {
            return Exposure.BUG_OF_BASE;
        }
        // A bug of the patch is in no released kernel, and a bounded cache is a false alarm.
        if (isCausedByPatch(bug) || bug.isBoundedCache()) {
            return Exposure.NONE;
        }
        // The base is not suspected of anything worse, but a released kernel may fail in the same way.
        return Exposure.SAME_FAILURE;
    }

    /** Either the program has shown a possible security bug on the base, or the runs there could not rule one out. */
    private static boolean mayShowSecurityBugOfBase(Bug bug) {
        return bug.harmsBase() || (bug.isNew() && !bug.isNewAndSafeToPublish());
    }

    /** The patch is blamed and the base is cleared, which also makes the bug safe to publish. */
    boolean isCausedByPatch(Bug bug) {
        return target.base() != null && bug.isNewAndSafeToPublish();
    }

    /** The start of the title, and a hash that tells programs apart without revealing them. */
    public static String fileNameStem(Finding finding) {
        return String.format(
                Locale.ROOT,
                "%.60s-%08x",
                finding.failure().title().toLowerCase(Locale.ROOT).replaceAll("\\W+", "-"),
                finding.programs().toString().hashCode());
    }

    Path directory(boolean withheld) {
        return withheld ? target.privateDirectory() : context.out();
    }

    Path path(String fileName, boolean withheld) {
        return Output.freeName(directory(withheld).resolve(fileName));
    }

    public KernelCex cex(Finding finding, Path file) {
        return new KernelCex(
                features.release(),
                features.pageSize(),
                "pagetwin linux replay " + target.replayOptions() + " " + file.getFileName(),
                finding);
    }

    boolean writeCounterexample(Finding finding, Path file, boolean withheld) {
        return write(file, cex(finding, file).print(), withheld);
    }

    /** For a withheld file, first creates a directory that only the user can enter. */
    boolean write(Path file, String text, boolean withheld) {
        return context.tryWrite(() -> {
            try {
                if (withheld) {
                    Directories.createPrivate(Directories.parent(file));
                }
            } catch (IOException e) {
                throw new BadInput(Directories.parent(file) + ": cannot be written, " + Output.reason(e));
            }
            Output.writeOwn(file, text);
        });
    }
}
