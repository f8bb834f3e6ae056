package dev.pagetwin.checker.linux.series.patch;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.text.Phrases;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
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

    /**
     * Chooses the patches to apply from a set of mails, and notes those left out. Threads are found by message IDs,
     * since the input may mix many series whose subjects all start with, say, {@code [PATCH 1/2]}.
     */
    private static final class PatchSelection {
        private static final int MAX_NUMBERS_NAMED = 5;

        private PatchSelection() {}

        /**
         * Keeps the order of the input, except that the patches of one thread are sorted by their numbers.
         *
         * @throws BadInput if a series is incomplete, since a PASS would be taken for that of the whole series
         */
        static List<PatchMail> choose(String name, List<PatchMail> mails, Notes notes) {
            List<PatchMail> candidates = mails.stream()
                    .filter(mail -> mail.hasDiff() && !isCoverLetterOfOthers(mail, mails))
                    .toList();
            SortedMap<Integer, PatchMail> patchByPosition = new TreeMap<>();
            for (List<Integer> positions : groupIntoThreads(mails)) {
                MailThread thread =
                        new MailThread(positions.stream().map(mails::get).toList());
                List<PatchMail> latest = thread.latestVersions(candidates);

                // The chosen patches fill the positions that they had in the input, but in the order of their numbers.
                Iterator<PatchMail> inSeriesOrder = latest.iterator();
                for (int position : positions) {
                    PatchMail mail = mails.get(position);
                    if (latest.contains(mail) && inSeriesOrder.hasNext()) {
                        patchByPosition.put(position, inSeriesOrder.next());
                    } else {
                        noteLeftOut(mail, notes);
                    }
                }
                // A single patch, such as 3/5 with its reviews, may have been picked on purpose, or may lack message
                // IDs.
                boolean isSeries = positions.stream()
                                .filter(at -> !mails.get(at).subject().isReply())
                                .count()
                        > 1;
                List<String> missing = thread.missingNumbers();
                if (isSeries && !missing.isEmpty()) {
                    throw new BadInput(name + ": the thread lacks patch " + Phrases.first(MAX_NUMBERS_NAMED, missing)
                            + "; to test only a part of a series, apply it and give a git range");
                }
            }
            return List.copyOf(patchByPosition.values());
        }

        private static void noteLeftOut(PatchMail mail, Notes notes) {
            boolean isDiscussion = !mail.hasDiff() && mail.subject().isReply();
            notes.add(
                    Notes.Kind.LEFT_OUT,
                    isDiscussion ? "replies without a diff" : mail.subject().text());
        }

        /** A diff in the cover letter of other patches only compares two revisions, and must not be applied. */
        private static boolean isCoverLetterOfOthers(PatchMail mail, List<PatchMail> mails) {
            return mail.subject().isCoverLetter()
                    && mails.stream()
                            .map(PatchMail::subject)
                            .anyMatch(other -> other.number() > 0 && other.isInSameRevisionAs(mail.subject()));
        }

        /** Returns each thread as a sorted list of indexes into {@code mails}. */
        private static List<List<Integer>> groupIntoThreads(List<PatchMail> mails) {
            record PartialThread(Set<String> ids, List<Integer> positions) {}
            List<PartialThread> threads = new ArrayList<>();
            for (int i = 0; i < mails.size(); i++) {
                PartialThread joined =
                        new PartialThread(new HashSet<>(mails.get(i).references()), new ArrayList<>(List.of(i)));
                if (!mails.get(i).id().isEmpty()) {
                    joined.ids().add(mails.get(i).id());
                }
                for (Iterator<PartialThread> earlier = threads.iterator(); earlier.hasNext(); ) {
                    PartialThread thread = earlier.next();
                    if (!Collections.disjoint(thread.ids(), joined.ids())) {
                        joined.ids().addAll(thread.ids());
                        joined.positions().addAll(thread.positions());
                        earlier.remove();
                    }
                }
                threads.add(joined);
            }
            return threads.stream()
                    .map(thread -> thread.positions().stream().sorted().toList())
                    .toList();
        }
    }
}
