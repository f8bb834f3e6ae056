package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.reviews.BlockReservation;
import dev.pagetwin.checker.reviews.CopyRace;
import dev.pagetwin.checker.reviews.ReservationGrid;
import dev.pagetwin.checker.reviews.policy.PolicyComparison;
import dev.pagetwin.checker.reviews.policy.WorkloadSize;
import dev.pagetwin.checker.reviews.report.PoliciesReport;
import dev.pagetwin.checker.reviews.report.TagStorageReport;
import java.util.List;

/** Runs {@code pagetwin review tag-storage}, and prints each part of the report as soon as it is known. */
final class TagStorageReview {
    private TagStorageReview() {}

    static TagStorageReport answerQuestions(ReviewSession session) {
        List<BlockReservation.Question> questions = BlockReservation.questions();
        List<ReservationGrid.Row> neededAndReservedBlocks = ReservationGrid.rows();
        // The part about the blocks needs no search, so it can be printed at once.
        TagStorageReport blocksOnly = new TagStorageReport(
                questions, neededAndReservedBlocks, /* race= */ List.of(), /* interrupted= */ false);
        session.print(blocksOnly.reservationLines(session.colours()));

        // The race: mprotect enables tags on a page while it migrates to a frame without tag storage.
        List<CopyRace> raceResults = CopyRace.checkAllHandlings(session.newAnswerer());
        raceResults.forEach(result -> session.writeCounterexample(result.answer()));
        TagStorageReport report =
                new TagStorageReport(questions, neededAndReservedBlocks, raceResults, session.isInterrupted());
        session.print(report.raceLines(session.colours()));
        return report;
    }

    static PoliciesReport comparePolicies(ReviewSession session, WorkloadSize size, long randomSeed) {
        PoliciesReport withoutResults = new PoliciesReport(new PolicyComparison(size, randomSeed, List.of()));
        session.print(withoutResults.introduction());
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
