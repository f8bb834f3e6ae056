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
 * Decides whether the features of a generated preset meet: in one state, all are at work on one page of one process.
 * Two calls of a process exclude each other, so the lasting effect of a call counts too, such as a page's new address.
 */
public final class Meeting {
    /** The features that need no folio, and so must meet the zero page itself. The others may meet its copy. */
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
