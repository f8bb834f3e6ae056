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

/** Chooses the <em>partners</em> of a tested call, the calls to race against it: at most one for each {@link Role}. */
final class RacePartners {
    private static final Set<CallType> WITHOUT_MMAP_LOCK =
            EnumSet.of(CallType.RECLAIM, CallType.PUNCH, CallType.TRUNCATE);

    /** Why a call is worth racing against. */
    private enum Role {
        CONTENDS_FOR_PAGES,
        REMOVES_PAGES_WITHOUT_MMAP_LOCK,
        RUNS_PATCH,
        /**
         * The call discards the state of its pages, or is in one of the call table's families, such as swap or uffd.
         */
        CHANGES_PAGES,
        ANY
    }

    /** {@code path} is a hash of the tested call's path through the patch. */
    private record PartnerKey(Source source, Role role, int path) {}

    private final Corpus corpus;
    private final Dice dice;
    private final Map<PartnerKey, TryCounts<CallType>> triedPartners = new HashMap<>();

    RacePartners(Corpus corpus, Dice dice) {
        this.corpus = corpus;
        this.dice = dice;
    }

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

    private List<Move> movesOnSamePages(Move tested, State state) {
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
