package dev.pagetwin.checker.kernel.search;

import dev.pagetwin.checker.kernel.oracle.Failure;
import dev.pagetwin.checker.kernel.oracle.Outcome;
import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.triage.Bug;
import dev.pagetwin.checker.kernel.triage.Finding;
import dev.pagetwin.checker.kernel.triage.Signature;
import dev.pagetwin.checker.kernel.triage.Shrinker;
import dev.pagetwin.checker.kernel.triage.Replayer;
import dev.pagetwin.checker.kernel.vm.VmConfig;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Shrinks the failures of one boot, groups them by signature, and tells new ones from known ones. */
final class Triage implements AutoCloseable {
    /** A kernel that fails most programs would otherwise be shrunk for ever. */
    private static final int SHRINKS_PER_NEW_TITLE = 2;

    private static final int HISTORIES = 4;

    private final Campaign campaign;
    private final Runner runner;
    private final @Nullable Runner base;
    private final Search.Monitor monitor;
    private final List<Bug> earlier;
    private final List<Bug> bugs;

    /** {@code earlier} are the bugs of other boots. */
    Triage(Campaign campaign, Runner runner, Search.Monitor monitor, List<Bug> earlier) {
        this.earlier = earlier;
        this.bugs = new ArrayList<>(earlier);
        VmConfig baseVm = campaign.base();
        this.campaign = campaign;
        this.runner = runner;
        this.base = baseVm == null ? null : new Runner(baseVm);
        this.monitor = monitor;
    }

    List<Bug> bugs() {
        return bugs;
    }

    /** The bugs that this boot hit, with its own counts. */
    List<Bug> hit() {
        return IntStream.range(0, bugs.size())
                .mapToObj(i -> bugs.get(i)
                        .seenAgain(i < earlier.size() ? -earlier.get(i).count() : 0))
                .filter(bug -> bug.count() > 0)
                .toList();
    }

    Bug add(Finding raw) {
        boolean crash = raw.failure().source() == Failure.Source.CRASH;
        // A crash with the title of one in the base may also have a cause in the patch.
        boolean ask = base != null && !raw.program().uses(Arg.RACE);
        List<Bug> sameTitle = bugs.stream()
                .filter(bug -> bug.signature().title().equals(raw.failure().title()))
                .filter(bug -> bug.known() ? crash && !ask : crash || bug.confirmed())
                .toList();
        if (sameTitle.stream().mapToInt(Bug::count).sum() >= (crash ? 1 : SHRINKS_PER_NEW_TITLE)) {
            return seenAgain(sameTitle.get(0));
        }
        // Shrinking takes seconds, and cannot change the answer in these cases.
        Signature title = Signature.parse(raw.failure().title());
        if (base == null ? campaign.baseline().contains(title) : failsAlikeOn(base, raw)) {
            return bugs.stream()
                    .filter(bug -> bug.known() && bug.signature().equals(title))
                    .findFirst()
                    .map(this::seenAgain)
                    .orElseGet(() -> added(new Bug(title, raw, false, true, 1)));
        }
        Runnable discard = monitor.save(raw);
        Finding shrunk = Shrinker.shrink(
                runner,
                campaign.kernel(),
                () -> monitor.requested() || !monitor.shrinks(),
                raw,
                finding -> base == null && inBaseline(finding).isPresent());
        Bug bug = classify(raw, shrunk);
        if (bug.known() || bug.count() > 1) {
            discard.run();
        }
        return bug;
    }

    private Bug classify(Finding raw, Finding shrunk) {
        Optional<Signature> listed = inBaseline(shrunk);
        boolean known = base == null ? listed.isPresent() : failsOnBase(shrunk);
        for (Bug bug : bugs) {
            if (bug.known() == known
                    && (known || bug.confirmed())
                    && bug.signature().covers(shrunk.signature())) {
                return seenAgain(bug);
            }
        }
        if (known || monitor.requested() || !monitor.shrinks()) {
            return added(new Bug(listed.orElse(shrunk.signature()), shrunk, false, known, 1));
        }
        for (Finding finding : List.of(shrunk, raw)) {
            try (Runner fresh = new Runner(campaign.vm())) {
                Finding again = reproduce(fresh, finding);
                if (again != null) {
                    if (base != null) {
                        base.close();
                    }
                    // It may have failed in another way this time.
                    boolean resembles = inBaseline(again).isPresent();
                    boolean old = base == null ? resembles : failsOnBase(again);
                    return added(
                            base != null && !old && (resembles || seenOnBase(again))
                                    ? comparedAgain(fresh, base, again)
                                    : new Bug(again.signature(), again, true, old, 1));
                }
            }
        }
        return added(new Bug(listed.orElse(shrunk.signature()), shrunk, false, listed.isPresent(), 1));
    }

    /**
     * A known bug that depends on stale memory can hit the patched kernel and spare the base. So a failure that looks
     * like one must tell the two apart after several different histories, or else is not confirmed.
     */
    private Bug comparedAgain(Runner patched, Runner unpatched, Finding finding) {
        if (failsWithOtherSettings(unpatched, finding)) {
            return new Bug(finding.signature(), finding, true, true, 1);
        }
        boolean reliable = true;
        for (int history = 1; history <= HISTORIES; history++) {
            Call setup = Call.of(CallType.SETUP)
                    .with(Arg.SWAP, campaign.kernel().anySwapDevice())
                    .with(Arg.CPUS, finding.program().setup().get(Arg.CPUS))
                    .with(Arg.KMEM, finding.program().setup().has(Arg.KMEM));
            for (Runner guest : List.of(patched, unpatched)) {
                guest.close();
                guest.run(new Program(setup, List.of(Call.of(CallType.FORK_IDLE).with(Arg.COUNT, history * history))));
                if (history % 2 == 0) {
                    guest.run(Replayer.scribble(campaign.kernel(), setup));
                }
            }
            if (failsOnBase(finding)) {
                return new Bug(finding.signature(), finding, true, true, 1);
            }
            reliable = reliable && reproduce(patched, finding) != null;
        }
        // A new way to a crash of the base may be the patch's fault or not, and its program must stay private.
        boolean doubtful = finding.failure().crashed() && seenOnBase(finding);
        return new Bug(finding.signature(), finding, reliable && !doubtful, !reliable && seenOnBase(finding), 1);
    }

    private boolean seenOnBase(Finding finding) {
        return bugs.stream().anyMatch(bug -> bug.known() && bug.signature().covers(finding.signature()));
    }

    /** A patch that changes a policy can lead a program to a bug that the base has under other settings. */
    private boolean failsWithOtherSettings(Runner unpatched, Finding finding) {
        Call setup = finding.program().setup();
        return Stream.of(
                        setup.with(Arg.ZSWAP, !setup.has(Arg.ZSWAP)),
                        setup.with(Arg.SWAP, setup.is(Arg.SWAP, "loop") ? "zram" : "loop"),
                        setup.with(Arg.READAHEAD, setup.is(Arg.READAHEAD, "none") ? "vma" : "none"),
                        setup.with(Arg.MGLRU, !setup.has(Arg.MGLRU)))
                .map(other -> new Program(other, finding.program().calls()))
                .filter(program -> campaign.kernel().lacks(program) == null)
                .anyMatch(program -> {
                    Finding found = reproduce(unpatched, new Finding(program, finding.failure()));
                    return found != null
                            && found.failure().title().equals(finding.failure().title());
                });
    }

    private Optional<Signature> inBaseline(Finding finding) {
        return campaign.baseline().stream()
                .filter(known -> known.covers(finding.signature()))
                .findFirst();
    }

    private boolean failsAlikeOn(Runner base, Finding finding) {
        Failure ours = finding.failure();
        Failure theirs = (ours.source() == Failure.Source.LEAK
                        ? base.runCheckingLeaks(finding.program())
                        : base.run(finding.program()))
                .failure();
        return theirs != null && theirs.title().equals(ours.title()) && theirs.call() == ours.call();
    }

    private boolean failsOnBase(Finding finding) {
        Failure failure = base == null
                ? null
                : Replayer.replay(base, campaign.kernel(), finding).failure();
        return failure != null && finding.failure().excusedBy(failure);
    }

    private @Nullable Finding reproduce(Runner fresh, Finding finding) {
        Outcome outcome = Replayer.replay(fresh, campaign.kernel(), finding);
        Failure failure = outcome.failure();
        return failure == null
                        || (failure.source() == Failure.Source.LEAK)
                                != (finding.failure().source() == Failure.Source.LEAK)
                ? null
                : new Finding(outcome.program(), failure);
    }

    private Bug added(Bug bug) {
        bugs.add(bug);
        monitor.found(bug);
        return bug;
    }

    private Bug seenAgain(Bug bug) {
        Bug again = bug.seenAgain(1);
        bugs.set(bugs.indexOf(bug), again);
        return again;
    }

    @Override
    public void close() {
        if (base != null) {
            base.close();
        }
    }
}
