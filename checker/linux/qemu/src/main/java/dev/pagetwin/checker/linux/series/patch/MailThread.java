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
 *   <li>The mails are grouped into threads by their message IDs. Subjects alone never link two mails, since the input
 *       may mix many series whose subjects all start with, say, {@code [PATCH 1/2]}.
 *   <li>An instance of this class goes through one thread's patches by date. Each patch takes a <em>slot</em> in the
 *       series, and replaces the older version in that slot. The slot of {@code [PATCH v3 2/5]} is 2. In that subject,
 *       2 is the <em>number</em>, 5 is the <em>total</em>, and v3 is the revision.
 *   <li>The {@link Notes} record, for the user, the mails that are left out and the patches that are missing.
 * </ol>
 *
 * <p>A mail's <em>position</em> is its index in the input. {@code a.inSeriesOf(b)} tests whether two subjects belong to
 * the same revision of a series.
 */
final class MailThread {
    /** A patch without a number gets this slot plus its index in the thread, and so comes after all others. */
    private static final int UNNUMBERED = 10_000;

    /** The mails of this thread, in the order of the input. */
    private final List<PatchMail> mails;
    /** The latest version of each patch so far, by its slot in the series. */
    private final SortedMap<Integer, PatchMail> chosen = new TreeMap<>();

    private MailThread(List<PatchMail> mails) {
        this.mails = mails;
    }

    /**
     * Returns the patches to apply. They keep the order of the input, except that the patches of one thread are sorted
     * by their slots.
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
            // If a thread has only one mail, such as patch 3/5, the user has picked that patch on purpose. The other
            // patches of its series are then not reported as missing.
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

    /**
     * Returns whether a mail is a cover letter (0/N), and the input also has patches of its series. A diff in such a
     * letter only compares two revisions, and must not be applied.
     */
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
            // The mail starts as a thread of its own. Merge into it each earlier thread that shares an ID with it.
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
        // A diff in a reply is normally a reviewer's suggestion, and is left out. But if the thread has diffs only in
        // replies, those diffs are the patches.
        boolean onlyReplies = withDiff.stream().allMatch(mail -> mail.subject().isReply());
        List<PatchMail> pending = withDiff.stream()
                .filter(mail -> onlyReplies || !mail.subject().isReply())
                .sorted(Comparator.comparing(PatchMail::date))
                .collect(Collectors.toCollection(ArrayList::new));
        while (!pending.isEmpty()) {
            // Take the oldest patch. If it belongs to a numbered series, take the rest of its revision with it.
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
     * Adds the numbered patches of one revision. If the revision has every number, or a cover letter, or a new total,
     * it is a new posting of the whole series, and replaces all earlier patches. Otherwise the author has resent only
     * some patches, and each of them replaces the earlier patch with the same number.
     *
     * @param first the subject of the revision's oldest patch
     */
    private void takeNumbered(SubjectLine first, List<PatchMail> revision) {
        boolean hasEveryNumber = IntStream.rangeClosed(1, first.total())
                .allMatch(number ->
                        revision.stream().anyMatch(mail -> mail.subject().number() == number));
        boolean hasCoverLetter = mails.stream()
                .map(PatchMail::subject)
                .anyMatch(other -> other.isCoverLetter() && other.inSeriesOf(first));
        boolean hasNewTotal =
                chosen.values().stream().noneMatch(mail -> mail.subject().total() == first.total());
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
        Predicate<PatchMail> isOfEarlierRevision =
                mail -> subject.revision().follows(mail.subject().revision());
        // Rule 1.
        Optional<Integer> slot = slotOf(mail -> mail.subject().title().equalsIgnoreCase(subject.title()));
        if (slot.isEmpty()) {
            // Rule 2. distanceFrom() counts the replies from a mail down to the patch. It is positive only if the patch
            // replies to that mail, directly or not.
            Optional<PatchMail> nearestAncestor = chosen.values().stream()
                    .filter(mail -> isOfEarlierRevision.test(mail) && patch.distanceFrom(mail) > 0)
                    .min(Comparator.comparingInt(patch::distanceFrom));
            slot = nearestAncestor.flatMap(ancestor -> slotOf(ancestor::equals));
        }
        if (slot.isEmpty()) {
            // Rule 3.
            chosen.values().removeIf(isOfEarlierRevision);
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

    /**
     * Returns the numbers of the series, such as 2/5, for which no patch was chosen. A single patch is no series, and
     * lacks nothing.
     */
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
