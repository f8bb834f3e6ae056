package dev.pagetwin.checker.linux.series.patch;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.text.Phrases;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Chooses the patches to apply from a set of mails, and notes those left out. Threads are found by message IDs, since
 * the input may mix many series whose subjects all start with, say, {@code [PATCH 1/2]}.
 */
final class PatchSelection {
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
            // A single patch, such as 3/5 with its reviews, may have been picked on purpose, or may lack message IDs.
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
