package dev.pagetwin.checker.linux.series.patch;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.BadInput;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Reads the series that the user has named: commits through {@link Repository}, and mails through {@link PatchFiles},
 * {@link PatchSelection} and {@link ScratchTree}.
 */
public final class SeriesReader {
    private static final int SHORT_ID_DIGITS = 12;

    private final Path tree;
    private final Path scratch;
    private final Git gitInScratch;
    private final Git gitInTree;

    private final Versions versions;
    private final Notes notes = new Notes();

    private SeriesReader(Path tree, Path scratch) {
        this.tree = tree;
        this.scratch = scratch;
        this.gitInScratch = new Git(/* directory= */ scratch, scratch);
        this.gitInTree = new Git(/* directory= */ tree, scratch);
        this.versions = new Versions(tree);
    }

    /**
     * Reads a series, without writing to the tree or its repository.
     *
     * @param source a diff or an mbox (gzipped or not), a pipe, a directory of patches, {@code -} for stdin, or a git
     *     range. Null means the uncommitted changes. The series is then empty if the tree is clean or not a checkout.
     * @throws BadInput if the source has no patch, or if a patch is damaged or does not apply. The error lists the
     *     failed hunks of the first patch that does not apply.
     * @throws SetupException if the tree or a temporary file cannot be accessed, or if git or GNU patch is missing
     */
    public static Series read(Path tree, @Nullable String source, InputStream stdin) {
        try {
            Path scratch = Files.createTempDirectory("pagetwin-series").toRealPath();
            try {
                return new SeriesReader(tree.toRealPath(), scratch).read(source, stdin);
            } finally {
                Directories.delete(scratch);
            }
        } catch (IOException e) {
            throw Directories.cannotWrite(tree, e);
        }
    }

    private Series read(@Nullable String source, InputStream stdin) throws IOException {
        String name = describe(source);
        if (source == null) {
            if (isCheckout()) {
                new Repository(gitInTree, name).addUncommittedChangesTo(versions);
            }
        } else if (source.equals("-")) {
            chooseAndApply(name, List.of(new PatchFiles(gitInScratch, notes).readMails(name, stdin)));
        } else if (!source.isEmpty() && Files.isReadable(Path.of(source))) {
            chooseAndApply(name, new PatchFiles(gitInScratch, notes).read(Path.of(source)));
        } else if (isGitRange(source)) {
            if (!isCheckout()) {
                throw new BadInput(source + ": a git range needs a checkout, and " + tree + " has no .git");
            }
            new Repository(gitInTree, name).addCommitsTo(versions, source);
        } else {
            throw new BadInput(source + ": no readable file; give a diff, an mbox, a directory, - or a git range");
        }
        return versions.toSeries(name, notes.lines(), gitInScratch);
    }

    /** Two dots before a slash are a path, not a range. */
    private static boolean isGitRange(String source) {
        return source.matches(".*\\.\\.(?!/).*") || source.matches(".*\\^!");
    }

    private static String describe(@Nullable String source) {
        if (source == null) {
            return "uncommitted changes";
        }
        return source.equals("-") ? "stdin" : source;
    }

    /**
     * Patches are chosen and sorted only within a group. Each file of a quilt series is its own group, so that the
     * files keep their order.
     */
    private void chooseAndApply(String name, List<List<PatchMail>> groups) throws IOException {
        List<PatchMail> series = groups.stream()
                .flatMap(mails -> PatchSelection.choose(name, mails, notes).stream())
                .toList();
        if (series.isEmpty()) {
            throw new BadInput(name + ": holds no patch; give a unified diff, or mails that hold one");
        }
        for (PatchMail mail : groups.stream().flatMap(List::stream).toList()) {
            boolean belongsToSeries = series.contains(mail) || isCoverLetterOf(series, mail);
            if (belongsToSeries && !mail.baseCommit().isEmpty()) {
                noteIfBaseDiffers(mail.baseCommit());
            }
        }
        applyInOrder(name, series);
    }

    private static boolean isCoverLetterOf(List<PatchMail> series, PatchMail mail) {
        return mail.subject().isCoverLetter()
                && series.stream().anyMatch(patch -> patch.subject().isInSameRevisionAs(mail.subject()));
    }

    private void applyInOrder(String name, List<PatchMail> series) throws IOException {
        ScratchTree copy = new ScratchTree(tree, scratch, notes);
        for (int i = 0; i < series.size(); i++) {
            String title = series.get(i).subject().title();
            String where = "patch %d/%d (%s)".formatted(i + 1, series.size(), title);
            try {
                PatchMail mail = series.get(i);
                Diff diff = Diff.parse(mail.diff(), mail.diffLine());
                versions.addPatch(title, copy.apply(diff));
            } catch (BadInput e) {
                // The notes often show the cause, such as another base commit or a patch that was left out.
                throw new BadInput(Stream.concat(
                                e.lines().stream().map(line -> where + ": " + line),
                                notes.lines().stream().map(note -> name + ": " + note))
                        .toList());
            }
        }
    }

    private void noteIfBaseDiffers(String commit) throws IOException {
        String shortId = commit.substring(0, Math.min(commit.length(), SHORT_ID_DIGITS));
        if (!isCheckout()) {
            notes.add(Notes.Kind.BASE, shortId + " was not compared: the tree is not a git checkout");
            return;
        }
        // git prints the tree IDs of both commits, which are equal if the commits have the same files.
        Subprocess.Result trees = gitInTree.run(Git.NO_INPUT, "rev-parse", commit + "^{tree}", "HEAD^{tree}");
        if (!trees.succeeded()) {
            notes.add(Notes.Kind.BASE, shortId + " is not in the tree's repository");
        } else if (trees.out().lines().distinct().count() > 1) {
            notes.add(Notes.Kind.BASE, shortId + " differs from the tree's HEAD");
        }
    }

    private boolean isCheckout() {
        return Files.exists(tree.resolve(".git"));
    }
}
