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
 * Decides whether the features of a generated preset <em>meet</em> in a state: all of them are at work on the same page
 * of one process. A search of {@code swap+fork} that never reaches such a state has not tested the combination.
 *
 * <p>Each feature has a <em>sign</em>, a predicate on a {@link UserPage}. A process runs only one call at a time, so
 * the lasting effect of a call counts as a sign too, such as a page's new address after mremap.
 */
public final class Meeting {
    /**
     * The features that can act on a PTE without a folio. If a preset has only these, they must meet where the zero
     * page is mapped. Other features may meet the page that has replaced it.
     */
    private static final Set<String> WITHOUT_FOLIO = Set.of("zero-page", "fork", "mremap", "mprotect", "zap", "mlock");

    private final List<Predicate<UserPage>> signs;

    /**
     * The meeting of these features.
     *
     * @throws IllegalArgumentException if one is unknown
     */
    public Meeting(List<String> features) {
        this.signs = features.stream().map(feature -> sign(feature, features)).toList();
    }

    /** Whether there are features, and all are at work on one page. */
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
        if (page.pte() == null && page.frame() == null && page.slot() == null) {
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
            case "tag-storage" -> UserPage::usesTagStorage;
            case "contpte" -> UserPage::isInWholeBlock;
            case "fork" -> UserPage::isForked;
            case "mremap" -> UserPage::isMoved;
            case "mprotect" -> UserPage::isProtected;
            case "zap" -> UserPage::isZappedNext;
            case "migration" -> page -> page.folioIs(folio -> folio.lock() == FolioLock.MIGRATION);
            case "swapoff" -> UserPage::isInSwapoff;

            case "shmem" -> page -> page.offset() != null;
            case "split" -> UserPage::isIsolatedForSplit;
            case "thp" -> page -> page.space().leafOf(page.va()) != null;
            case "collapse" -> UserPage::isCollapsed;
            case "zero-page" -> WITHOUT_FOLIO.containsAll(features) ? UserPage::mapsZeroPage : UserPage::usesZeroPage;
            case "madv-free" -> UserPage::isFreedLazily;
            case "ksm" -> UserPage::isMerged;
            case "pin" -> UserPage::isPinned;
            case "mlock" -> page -> page.vmaIs(Vma::locked);
            case "ptrace" -> UserPage::isTraced;
            case "aging" -> page -> page.pte() instanceof Pte.Present entry && entry.age() != AccessFlag.YOUNG;
            default -> throw new IllegalArgumentException("no sign of the feature " + feature);
        };
    }
}
