package dev.pagetwin.checker.linux.series.patch;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Chooses the patches to apply from a set of mails, such as an mbox from a mailing list's archive. Besides the patches,
 * a thread has cover letters, reviews, and often several revisions (v1, v2, ...) of the series.
 *
 * <ol>
 *   <li>The mails are grouped into threads by their message IDs. Subjects alone never link two mails, since a
 *       collection of patches may mix many series with equal tags.
 *   <li>An instance of this class goes through one thread's patches by date. Each patch takes a <em>slot</em> in the
 *       series, normally its number, and replaces the older version in that slot.
 *   <li>What is left out or missing is recorded in the {@link Notes}.
 * </ol>
 */
final class MailThread {
    /** A patch without a number gets this slot plus its position in the thread, and so comes after all others. */
    private static final int UNNUMBERED = 10_000;

    /** The mails of this thread, in the order of the input. */
    private final List<PatchMail> mails;
    /** The latest version of each patch so far, by its slot in the series. */
    private final SortedMap<Integer, PatchMail> chosen = new TreeMap<>();

    private MailThread(List<PatchMail> mails) {
        this.mails = mails;
    }

    /**
     * Returns the patches to apply. They keep the order of the input, except that those of one thread are sorted by
     * their slots.
     */
    static List<PatchMail> choose(List<PatchMail> mails, Notes notes) {
        List<PatchMail> candidates = mails.stream()
                .filter(mail -> mail.hasDiff() && !isCoverLetterOfOthers(mail, mails))
                .toList();
        SortedMap<Integer, PatchMail> patchByPosition = new TreeMap<>();
        for (List<Integer> positions : groupIntoThreads(mails)) {
            MailThread thread =
                    new MailThread(positions.stream().map(mails::get).toList());
            List<PatchMail> latest = thread.latestVersions(candidates);

            // Reorder the chosen patches among their own positions. If the input has 2/2 at position 4 and 1/2 at
            // position 7, then 1/2 goes to position 4 and 2/2 to position 7.
            Iterator<PatchMail> inSlotOrder = latest.iterator();
            for (int position : positions) {
                PatchMail mail = mails.get(position);
                if (latest.contains(mail) && inSlotOrder.hasNext()) {
                    patchByPosition.put(position, inSlotOrder.next());
                } else {
                    noteLeftOut(mail, notes);
                }
            }
            // A single mail such as 3/5 was picked on purpose, so its siblings are not missing.
            if (positions.size() > 1) {
                thread.missingNumbers().forEach(number -> notes.add(Notes.Kind.MISSING, number));
            }
        }
        return List.copyOf(patchByPosition.values());
    }

    /** Notes a mail that is not applied. All replies without a diff share one entry. */
    private static void noteLeftOut(PatchMail mail, Notes notes) {
        boolean isDiscussion = !mail.hasDiff() && mail.subject().isReply();
        notes.add(
                Notes.Kind.LEFT_OUT,
                isDiscussion ? "replies without a diff" : mail.subject().text());
    }

    /** Returns whether a mail is the cover letter of other mails. Its diff is then an interdiff, and no patch. */
    private static boolean isCoverLetterOfOthers(PatchMail mail, List<PatchMail> mails) {
        return mail.subject().isCoverLetter()
                && mails.stream()
                        .map(PatchMail::subject)
                        .anyMatch(other -> other.number() > 0 && other.inSeriesOf(mail.subject()));
    }

    /** Groups the positions of the mails into threads, by their message IDs and references. */
    private static List<List<Integer>> groupIntoThreads(List<PatchMail> mails) {
        // A thread so far: all message IDs that its mails have or refer to, and the positions of those mails.
        record Linked(Set<String> ids, List<Integer> positions) {}
        List<Linked> threads = new ArrayList<>();
        for (int i = 0; i < mails.size(); i++) {
            Linked joined = new Linked(new HashSet<>(mails.get(i).references()), new ArrayList<>(List.of(i)));
            if (!mails.get(i).id().isEmpty()) {
                joined.ids().add(mails.get(i).id());
            }
            // The mail joins all earlier threads with which it shares an ID into one.
            for (Iterator<Linked> earlier = threads.iterator(); earlier.hasNext(); ) {
                Linked thread = earlier.next();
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

    /** Goes through this thread's patches by date, and returns the latest version of each patch. */
    private List<PatchMail> latestVersions(List<PatchMail> candidates) {
        List<PatchMail> withDiff = mails.stream().filter(candidates::contains).toList();
        // A diff in a reply is a reviewer's suggestion, unless it is all there is.
        boolean onlyReplies = withDiff.stream().allMatch(mail -> mail.subject().isReply());
        List<PatchMail> pending = withDiff.stream()
                .filter(mail -> onlyReplies || !mail.subject().isReply())
                .sorted(Comparator.comparing(PatchMail::date))
                .collect(Collectors.toCollection(ArrayList::new));
        while (!pending.isEmpty()) {
            SubjectLine first = pending.get(0).subject();
            boolean isSinglePatch = first.total() <= 1;
            if (isSinglePatch) {
                takeSingle(pending.remove(0));
            } else {
                List<PatchMail> revision = pending.stream()
                        .filter(mail -> mail.subject().inSeriesOf(first))
                        .toList();
                pending.removeAll(revision);
                takeNumbered(first, revision);
            }
        }
        return List.copyOf(chosen.values());
    }

    /**
     * Adds the numbered patches of one revision. A new posting of the series replaces all earlier patches. It is
     * recognised by being complete, having a cover letter, or having another total. Otherwise the author has resent
     * only some patches, and each replaces the earlier patch with the same number.
     */
    private void takeNumbered(SubjectLine first, List<PatchMail> revision) {
        boolean hasEveryNumber = IntStream.rangeClosed(1, first.total())
                .allMatch(number ->
                        revision.stream().anyMatch(mail -> mail.subject().number() == number));
        boolean hasCoverLetter = mails.stream()
                .map(PatchMail::subject)
                .anyMatch(other -> other.isCoverLetter() && other.inSeriesOf(first));
        // The total is the 5 in a subject such as [PATCH 2/5].
        boolean hasNewTotal =
                slotOf(mail -> mail.subject().total() == first.total()).isEmpty();
        if (hasEveryNumber || hasCoverLetter || hasNewTotal) {
            chosen.clear();
        }
        revision.forEach(mail -> chosen.put(mail.subject().number(), mail));
    }

    /**
     * Adds a patch that is not part of a numbered series. The first rule that applies decides:
     *
     * <ol>
     *   <li>It replaces the chosen patch with the same title.
     *   <li>It replaces the nearest patch of an earlier revision that it replies to, directly or not.
     *   <li>It replaces all patches of earlier revisions, if there are any, and goes to the end of the series.
     * </ol>
     */
    private void takeSingle(PatchMail patch) {
        SubjectLine subject = patch.subject();
        Predicate<PatchMail> outdated =
                mail -> subject.revision().follows(mail.subject().revision());
        Optional<Integer> slot = slotOf(mail -> mail.subject().title().equalsIgnoreCase(subject.title()));
        if (slot.isEmpty()) {
            // distanceFrom() is positive only for a mail that the patch replies to.
            Optional<PatchMail> nearestAncestor = chosen.values().stream()
                    .filter(mail -> outdated.test(mail) && patch.distanceFrom(mail) > 0)
                    .min(Comparator.comparingInt(patch::distanceFrom));
            slot = nearestAncestor.flatMap(ancestor -> slotOf(ancestor::equals));
        }
        if (slot.isEmpty()) {
            chosen.values().removeIf(outdated);
        }
        chosen.put(slot.orElse(UNNUMBERED + mails.indexOf(patch)), patch);
    }

    /** Returns the slot of the first chosen patch that passes a test. */
    private Optional<Integer> slotOf(Predicate<PatchMail> test) {
        return chosen.entrySet().stream()
                .filter(entry -> test.test(entry.getValue()))
                .map(Map.Entry::getKey)
                .findFirst();
    }

    /** Returns the numbers, such as 2/5, that the chosen patches lack. */
    private List<String> missingNumbers() {
        int total = chosen.values().stream()
                .mapToInt(mail -> mail.subject().total())
                .max()
                .orElse(0);
        return IntStream.rangeClosed(1, total)
                .filter(number -> total > 1 && !chosen.containsKey(number))
                .mapToObj(number -> number + "/" + total)
                .toList();
    }
}
