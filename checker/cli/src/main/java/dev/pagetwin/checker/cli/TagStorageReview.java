package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.reviews.BlockReservation;
import dev.pagetwin.checker.reviews.CopyRace;
import dev.pagetwin.checker.reviews.ReservationGrid;
import dev.pagetwin.checker.reviews.policy.PolicyComparison;
import dev.pagetwin.checker.reviews.policy.WorkloadSize;
import dev.pagetwin.checker.reviews.report.PoliciesReport;
import dev.pagetwin.checker.reviews.report.TagStorageReport;
import java.util.List;

/**
 * Runs {@code pagetwin review tag-storage}, and prints each part of the report as soon as it is known.
 *
 * <p>Tag storage is the RAM that holds arm64's memory tags. The Linux patch series under review lends that RAM to
 * programs while it holds no tags. When a page gets tags, the series must take back ("reserve") the blocks of tag
 * storage that the page needs.
 */
final class TagStorageReview {
    private TagStorageReview() {}

    /** Checks that the series reserves the right blocks, and then searches a race of mprotect with migration. */
    static TagStorageReport answerQuestions(ReviewSession session) {
        List<BlockReservation.Question> questions = BlockReservation.questions();
        List<ReservationGrid.Row> neededAndReservedBlocks = ReservationGrid.rows();
        // The part about the blocks needs no search, so it can be printed at once.
        TagStorageReport blocksOnly = new TagStorageReport(
                questions, neededAndReservedBlocks, /* race= */ List.of(), /* interrupted= */ false);
        session.print(blocksOnly.reservationLines(session.colours()));

        // The race: mprotect enables tags on a page while the page migrates to a frame without tag storage. There are
        // several ways to handle this race, and each is checked by a replay or a search.
        List<CopyRace> raceResults = CopyRace.checkAllHandlings(session.newAnswerer());
        raceResults.forEach(result -> session.writeCounterexample(result.answer()));
        TagStorageReport report =
                new TagStorageReport(questions, neededAndReservedBlocks, raceResults, session.isInterrupted());
        session.print(report.raceLines(session.colours()));
        return report;
    }

    /**
     * With {@code --policies}: compares policies for allocating pages and their tag storage, by simulating each policy
     * on the same workloads.
     */
    static PoliciesReport comparePolicies(ReviewSession session, WorkloadSize size, long randomSeed) {
        PoliciesReport withoutResults = new PoliciesReport(new PolicyComparison(size, randomSeed, List.of()));
        session.print(withoutResults.introduction());
        // The lambda is called after each workload, and prints the results of that workload.
        PolicyComparison results = PolicyComparison.runAll(
                size,
                randomSeed,
                session.progress(),
                session.stop(),
                (workload, resultsSoFar) ->
                        session.print(new PoliciesReport(resultsSoFar).workloadLines(workload, session.colours())));
        PoliciesReport report = new PoliciesReport(results);
        session.print(report.legend(session.colours()));
        return report;
    }
}
