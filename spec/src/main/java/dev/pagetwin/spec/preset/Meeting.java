package dev.pagetwin.spec.preset;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.state.AccessFlag;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Decides whether some features, such as swap and fork, meet in a state: all of them are at work on the same page of
 * one process. A search of the model {@code swap+fork} has tested that combination only if it reaches such a state.
 *
 * <p>Each feature has a sign: a test of whether it is at work on a given page. Two features such as mremap and mprotect
 * can never be in progress together, since a process makes one system call at a time. So a sign also accepts the
 * lasting effect of an earlier call, such as a page's new address after mremap.
 */
public final class Meeting {
    /**
     * The features that need no folio, and so can act on a PTE that maps the zero page. If zero-page is combined only
     * with these, its sign is that the zero page is mapped now. Any other feature needs a real page. The sign of
     * zero-page then also accepts a page that has replaced the zero page, or is about to be replaced by it.
     */
    private static final Set<String> WITHOUT_FOLIO = Set.of("zero-page", "fork", "mremap", "mprotect", "zap", "mlock");

    private final List<Predicate<UserPage>> signs;

    /** @throws IllegalArgumentException if a feature is unknown */
    public Meeting(List<String> features) {
        this.signs = features.stream().map(feature -> sign(feature, features)).toList();
    }

    /** False if there are no features. */
    public boolean happensIn(Machine m) {
        if (signs.isEmpty()) {
            return false;
        }
        for (MmId mm : m.bounds().mmIds()) {
            for (Va va : m.bounds().vaIds()) {
                if (m.alive(mm) && happensOn(new UserPage(m, mm, va))) {
                    return true;
                }
            }
        }
        return false;
    }

    private boolean happensOn(UserPage page) {
        boolean isEmpty = page.pte() == null && page.frame() == null && page.slot() == null;
        if (isEmpty) {
            return false;
        }
        for (Predicate<UserPage> sign : signs) {
            if (!sign.test(page)) {
                return false;
            }
        }
        return true;
    }

    private static Predicate<UserPage> sign(String feature, List<String> features) {
        return switch (feature) {
            case "swap", "async-swap", "adi" -> page -> page.slot() != null;
            case "tag-storage" -> FeatureSigns::usesTagStorage;
            case "contpte" -> FeatureSigns::isInWholeBlock;
            case "fork" -> FeatureSigns::isForked;
            case "mremap" -> FeatureSigns::isMoved;
            case "mprotect" -> FeatureSigns::isProtected;
            case "zap" -> FeatureSigns::isZappedNext;
            case "migration" -> page -> page.folioIs(folio -> folio.lock() == FolioLock.MIGRATION);
            case "swapoff" -> FeatureSigns::isInSwapoff;

            case "shmem" -> page -> page.offset() != null;
            case "split" -> FeatureSigns::isIsolatedForSplit;
            // A collapse neither starts from a PMD mapping nor creates one. So thp and collapse meet only while
            // khugepaged collapses a THP that is mapped by PTEs, as it is after a PMD split. A folio does not record
            // its origin, so one from an earlier collapse counts as a THP too.
            case "thp" -> features.contains("collapse") ? FeatureSigns::isInLargeFolio : FeatureSigns::isPmdMapped;
            case "collapse" -> features.contains("thp") ? FeatureSigns::isBeingCollapsed : FeatureSigns::isCollapsed;
            case "zero-page" ->
                WITHOUT_FOLIO.containsAll(features) ? UserPage::mapsZeroPage : FeatureSigns::usesZeroPage;
            case "madv-free" -> FeatureSigns::isFreedLazily;
            case "ksm" -> FeatureSigns::isMerged;
            case "pin" -> FeatureSigns::isPinned;
            case "mlock" -> page -> page.vmaIs(Vma::locked);
            case "ptrace" -> FeatureSigns::isTraced;
            case "aging" -> page -> page.pte() instanceof Pte.Present entry && entry.age() != AccessFlag.YOUNG;
            default -> throw new IllegalArgumentException("no sign of the feature " + feature);
        };
    }
}
