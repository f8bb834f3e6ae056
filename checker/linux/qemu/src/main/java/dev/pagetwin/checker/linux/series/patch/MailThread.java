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
 * Chooses the latest version of the patches in one mail thread. Subjects alone never make one mail a version of
 * another: a collection of patches mixes the tags of many series.
 */
final class MailThread {
    /** The first slot for patches without a number, which is above any number in a subject. */
    private static final int UNNUMBERED = 10_000;

    private final List<PatchMail> mails;
    /** The latest version of each patch so far, by its slot in the series. */
    private final SortedMap<Integer, PatchMail> chosen = new TreeMap<>();

    private MailThread(List<PatchMail> mails) {
        this.mails = mails;
    }

    /** The patches to apply. They keep their order, except that those of one thread go by their numbers. */
    static List<PatchMail> choose(List<PatchMail> mails, Notes notes) {
        List<PatchMail> candidates = mails.stream()
                .filter(mail -> mail.hasDiff() && !introduces(mail, mails))
                .toList();
        SortedMap<Integer, PatchMail> series = new TreeMap<>();
        for (List<Integer> positions : threads(mails)) {
            MailThread thread =
                    new MailThread(positions.stream().map(mails::get).toList());
            List<PatchMail> latest = thread.latest(candidates);
            Iterator<PatchMail> next = latest.iterator();
            for (int position : positions) {
                PatchMail mail = mails.get(position);
                if (latest.contains(mail) && next.hasNext()) {
                    series.put(position, next.next());
                } else if (mail.hasDiff() || !mail.subject().isReply()) {
                    notes.add(Notes.Kind.LEFT_OUT, mail.subject().text());
                } else {
                    notes.add(Notes.Kind.LEFT_OUT, "replies without a diff");
                }
            }
            if (positions.size() > 1) {
                thread.missing().forEach(number -> notes.add(Notes.Kind.MISSING, number));
            }
        }
        return List.copyOf(series.values());
    }

    /** Returns whether a mail is the cover letter of other mails. Its diff is then an interdiff, and no patch. */
    private static boolean introduces(PatchMail mail, List<PatchMail> mails) {
        return mail.subject().isCoverLetter()
                && mails.stream()
                        .map(PatchMail::subject)
                        .anyMatch(other -> other.number() > 0 && other.inSeriesOf(mail.subject()));
    }

    /** Groups the positions of the mails into threads, by their message IDs and references. */
    private static List<List<Integer>> threads(List<PatchMail> mails) {
        record Linked(Set<String> ids, List<Integer> positions) {}
        List<Linked> threads = new ArrayList<>();
        for (int i = 0; i < mails.size(); i++) {
            Linked joined = new Linked(new HashSet<>(mails.get(i).references()), new ArrayList<>(List.of(i)));
            if (!mails.get(i).id().isEmpty()) {
                joined.ids().add(mails.get(i).id());
            }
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

    /** Goes through this thread's patches by date, and returns those that no later one replaces. */
    private List<PatchMail> latest(List<PatchMail> candidates) {
        List<PatchMail> withDiff = mails.stream().filter(candidates::contains).toList();
        // A diff in a reply is a reviewer's suggestion, unless it is all there is.
        boolean onlyReplies = withDiff.stream().allMatch(mail -> mail.subject().isReply());
        List<PatchMail> pending = withDiff.stream()
                .filter(mail -> onlyReplies || !mail.subject().isReply())
                .sorted(Comparator.comparing(PatchMail::date))
                .collect(Collectors.toCollection(ArrayList::new));
        while (!pending.isEmpty()) {
            SubjectLine first = pending.get(0).subject();
            if (first.total() <= 1) {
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
     * Adds the patches of a revision. A whole revision replaces all before it, and a partial one only the same numbers.
     */
    private void takeNumbered(SubjectLine first, List<PatchMail> revision) {
        boolean hasEveryNumber = IntStream.rangeClosed(1, first.total())
                .allMatch(number ->
                        revision.stream().anyMatch(mail -> mail.subject().number() == number));
        boolean hasCoverLetter = mails.stream()
                .map(PatchMail::subject)
                .anyMatch(other -> other.isCoverLetter() && other.inSeriesOf(first));
        if (hasEveryNumber
                || hasCoverLetter
                || slotOf(mail -> mail.subject().total() == first.total()).isEmpty()) {
            chosen.clear();
        }
        revision.forEach(mail -> chosen.put(mail.subject().number(), mail));
    }

    /**
     * A patch replaces the one with its title. Under a new title, a later version replaces the nearest patch above it,
     * or else all earlier versions. Any other patch is a follow-up.
     */
    private void takeSingle(PatchMail patch) {
        SubjectLine subject = patch.subject();
        Predicate<PatchMail> outdated =
                mail -> subject.revision().follows(mail.subject().revision());
        Optional<Integer> slot = slotOf(mail -> mail.subject().title().equalsIgnoreCase(subject.title()));
        if (slot.isEmpty()) {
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

    private Optional<Integer> slotOf(Predicate<PatchMail> test) {
        return chosen.entrySet().stream()
                .filter(entry -> test.test(entry.getValue()))
                .map(Map.Entry::getKey)
                .findFirst();
    }

    /** Returns the numbers, such as 2/5, that the chosen patches lack. */
    private List<String> missing() {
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
