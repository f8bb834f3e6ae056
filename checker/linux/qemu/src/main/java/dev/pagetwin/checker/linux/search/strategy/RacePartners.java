package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.calls.CallTable.Part;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Corpus.Distance;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.TryCounts;
import dev.pagetwin.checker.linux.search.state.AvailableMoves;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Chooses the calls to race against a call that the search has already tested on its own. The chosen calls are the
 * tested call's <em>partners</em>. There is at most one partner for each {@link Role}.
 *
 * <p>The earlier test is a {@link Transition}: one call in one state of memory. A call is given as a {@link Move},
 * which names a {@link Part} of the folio under test, such as its head page.
 */
final class RacePartners {
    /** The calls that remove pages from a process without taking its mmap lock. */
    private static final Set<CallType> WITHOUT_MMAP_LOCK =
            EnumSet.of(CallType.RECLAIM, CallType.PUNCH, CallType.TRUNCATE);

    /** Why a call is worth racing against. */
    private enum Role {
        /** The call contends for a page or a page table. */
        CONTENDS_FOR_PAGES,
        /** The call removes pages, even while the tested call holds the mmap lock. */
        REMOVES_PAGES_WITHOUT_MMAP_LOCK,
        /** The call has itself run code that the patch changes. */
        RUNS_PATCH,
        /**
         * The call discards the state of its pages, or is in one of the call table's families, such as swap or uffd.
         */
        CHANGES_PAGES,
        /** Any call, so that each type gets a chance. */
        ANY
    }

    /**
     * The key of {@link #triedPartners}. Partners are counted separately for each source, role and path.
     *
     * @param path a hash of the path that the tested call takes through the patch
     */
    private record PartnerKey(Source source, Role role, int path) {}

    private final Corpus corpus;
    private final Dice dice;
    /** How often each type of call has been chosen as a partner. */
    private final Map<PartnerKey, TryCounts<CallType>> triedPartners = new HashMap<>();

    RacePartners(Corpus corpus, Dice dice) {
        this.corpus = corpus;
        this.dice = dice;
    }

    /**
     * Chooses the partners of a transition's call in a state. Each partner has the type of call that {@code source} has
     * tried least in that role. A role that no call can fill gets no partner.
     */
    List<Move> choose(Source source, Transition transition, State state) {
        List<Move> candidates = movesOnSamePages(transition.move(), state);
        List<Move> partners = new ArrayList<>();
        for (Role role : Role.values()) {
            List<Move> moves =
                    candidates.stream().filter(move -> hasRole(move, role)).toList();
            List<CallType> types = moves.stream().map(Move::type).toList();
            TryCounts<CallType> tries = triedPartners.computeIfAbsent(
                    new PartnerKey(source, role, transition.reach().path()), _ -> new TryCounts<>());
            List<CallType> leastTried = tries.takeLeastTried(types, 1);
            if (!leastTried.isEmpty()) {
                Move firstOfThatType = moves.get(types.indexOf(leastTried.get(0)));
                partners.add(firstOfThatType);
            }
        }
        return partners;
    }

    /**
     * Returns the possible partners in a state, in random order: the moves that may race, and that touch the same pages
     * as the tested move. Three in four of the slow moves are left out.
     */
    private List<Move> movesOnSamePages(Move tested, State state) {
        // If the tested move covers the whole folio, or has explicit page numbers (GIVEN), the head page stands for its
        // pages.
        boolean usesHeadPage = tested.part() == Part.WHOLE || tested.part() == Part.GIVEN;
        Part samePart = usesHeadPage ? Part.HEAD : tested.part();
        List<Move> moves = new ArrayList<>();
        List<Move> possibleMoves =
                AvailableMoves.of(corpus.kernels().features(), state).all();
        for (Move move : dice.shuffled(possibleMoves)) {
            boolean isSystemCallOnWholeFolio =
                    move.part() == Part.WHOLE && !move.type().isMemoryAccess();
            boolean overlaps = move.part() == samePart || isSystemCallOnWholeFolio;
            if (!overlaps || !mayRace(move)) {
                continue;
            }
            if (!move.has(CallRow.Flag.SLOW) || dice.oneIn(4)) {
                moves.add(move);
            }
        }
        return moves;
    }

    /** Whether a move is worth racing: it has no injected failure, and the call table does not mark it as rare. */
    static boolean mayRace(Move move) {
        return !move.hasInjectedFailure() && !move.has(CallRow.Flag.RARE);
    }

    private boolean hasRole(Move move, Role role) {
        return switch (role) {
            case CONTENDS_FOR_PAGES -> move.has(CallRow.Flag.CONTENDS);
            case REMOVES_PAGES_WITHOUT_MMAP_LOCK -> WITHOUT_MMAP_LOCK.contains(move.type());
            case RUNS_PATCH -> corpus.nearestDistanceOf(move) == Distance.AT_PATCH;
            case CHANGES_PAGES ->
                move.has(CallRow.Flag.DESTRUCTIVE)
                        || !CallTable.row(move.type()).family().isEmpty();
            case ANY -> true;
        };
    }
}
