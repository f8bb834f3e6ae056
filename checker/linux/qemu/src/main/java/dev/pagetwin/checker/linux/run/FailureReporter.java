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
 * Turns a kernel's failures into counterexample files and test results. A {@link Finding} is a failure together with
 * the test programs that cause it. It becomes a {@link Bug} once it is judged, for example as known or as
 * <em>new</em>. If a patch is under test, "new" means that the patch is blamed.
 *
 * <p>A failure that may reveal a security bug of a released kernel is <em>withheld</em>: the report shows only its
 * title, and its file goes to a directory that only the user can read. The <em>base</em>, which is the kernel without
 * the patch under test, counts as released.
 *
 * @param features what the tested kernel has reported about itself, such as its release and its page size
 */
public record FailureReporter(KernelTarget target, Capabilities features, RunContext context) {
    /**
     * The result of a bug that has no file yet. Unless the bug is known, this writes its counterexample.
     *
     * @param listing the lines that show the failing program in the result, with or without the kernel log
     */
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

    /**
     * The result of a bug that an existing file or test has shown. No file is written.
     *
     * @param listing the lines that show the failing program in the result, with or without the kernel log
     */
    TestResult resultWithoutFile(String name, Bug bug, List<String> listing) {
        boolean hasBase = target.base() != null;
        return Redaction.result(name, bug, hasBase, exposureOf(bug), listing);
    }

    /** Whether a judged bug is withheld. This follows from {@link #exposureOf} and from the kind of failure. */
    boolean isWithheld(Bug bug) {
        return exposureOf(bug).withholds(bug.finding());
    }

    /**
     * Whether to withhold a failure that is not judged yet. With a base, it is always withheld: even if its program is
     * harmless on the patched kernel, it may crash the base.
     */
    boolean isWithheldUntilJudged(Finding finding) {
        return target.base() != null || Redaction.withholds(finding);
    }

    /** How much a bug may reveal about released kernels. That decides whether it is withheld. */
    Exposure exposureOf(Bug bug) {
        if (mayShowSecurityBugOfBase(bug)) {
            return Exposure.BUG_OF_BASE; // always withheld
        }
        // A bug of the patch is in no released kernel. A bounded cache is a false alarm: a slab cache that seemed to
        // leak, but then stopped growing.
        if (isCausedByPatch(bug) || bug.isBoundedCache()) {
            return Exposure.NONE; // never withheld
        }
        // The base is not suspected of anything worse, but a released kernel may fail in the same way.
        return Exposure.SAME_FAILURE; // withheld if this kind of failure may be a security bug
    }

    /**
     * Whether someone could attack the base with the bug's program, even if it does little harm on the patched kernel.
     * There are two reasons to fear that. The program may have shown a possible security bug when it ran on the base.
     * Or the patch is blamed, but the runs on the base could not rule out such a bug there.
     */
    private static boolean mayShowSecurityBugOfBase(Bug bug) {
        return bug.harmsBase() || (bug.isNew() && !bug.isNewAndSafeToPublish());
    }

    /**
     * Whether the patch under test is shown to cause a bug: the patch is blamed, and the runs on the base have cleared
     * the base. The same two facts make the bug safe to publish.
     */
    boolean isCausedByPatch(Bug bug) {
        return target.base() != null && bug.isNewAndSafeToPublish();
    }

    /**
     * Returns the name of a failure's file, without an extension. The name has the first 60 characters of the failure's
     * title, and a hash that tells programs apart without revealing them.
     */
    public static String fileNameStem(Finding finding) {
        return String.format(
                Locale.ROOT,
                "%.60s-%08x",
                finding.failure().title().toLowerCase(Locale.ROOT).replaceAll("\\W+", "-"),
                finding.programs().toString().hashCode());
    }

    /** The place of a failure's files: the private directory if it is withheld, and otherwise {@code --out}. */
    Path directory(boolean withheld) {
        return withheld ? target.privateDirectory() : context.out();
    }

    /** The file with this name, or with a number if that name is taken. */
    Path path(String fileName, boolean withheld) {
        return Output.freeName(directory(withheld).resolve(fileName));
    }

    /** Returns the counterexample of a failure, with the command that replays it from {@code file}. */
    public KernelCex cex(Finding finding, Path file) {
        return new KernelCex(
                features.release(),
                features.pageSize(),
                "pagetwin linux replay " + target.replayOptions() + " " + file.getFileName(),
                finding);
    }

    /** Writes a counterexample, and returns whether that worked. */
    boolean writeCounterexample(Finding finding, Path file, boolean withheld) {
        return write(file, cex(finding, file).print(), withheld);
    }

    /**
     * Writes a text file, and returns whether that worked. For a withheld file, this first creates a directory that
     * only the user can enter.
     */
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
