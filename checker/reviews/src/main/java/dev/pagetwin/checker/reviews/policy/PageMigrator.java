package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Plays the kernel's part in the migration of a page, by running the model's steps one after another. Not every frame
 * can hold a page with tags, so a page that has tags must move to a <em>taggable</em> frame.
 */
final class PageMigrator {
    /** Runs each step on both the specification and the implementation. */
    private final PolicyTwin twin;

    private final Targets targets;
    private int migratedPages;

    PageMigrator(PolicyTwin twin, Targets targets) {
        this.twin = twin;
        this.targets = targets;
    }

    /** Chooses migration targets. */
    interface Targets {
        /**
         * Returns a target frame, or null if none is free.
         *
         * @param tagged whether the frame must support tags
         */
        @Nullable
        Pfn target(boolean tagged);
    }

    /** The number of pages migrated. */
    int migratedPages() {
        return migratedPages;
    }

    /** Tries to isolate a page and migrate it out of its frame. Returns whether it moved. */
    boolean isolateAndMigrate(Pfn page) {
        Result isolation = twin.step(new Migrate.Isolate(page));
        return isolation instanceof Result.Ok && migrateIsolated(page, /* needsTaggableFrame= */ false);
    }

    /**
     * Migrates an isolated page as {@code migrate_pages} does: unmaps, copies and remaps it. Returns whether it moved.
     *
     * @param needsTaggableFrame whether the target frame must support tags even if the page has no tags yet
     */
    boolean migrateIsolated(Pfn page, boolean needsTaggableFrame) {
        List<Mapping> mappings = mappingsOf(page);
        List<Mapping> unmapped = new ArrayList<>();
        for (Mapping mapping : mappings) {
            Result result = twin.step(new Migrate.Unmap(mapping.mm(), mapping.va()));
            if (!(result instanceof Result.Ok)) {
                break;
            }
            unmapped.add(mapping);
        }
        boolean moved = false;
        if (unmapped.size() == mappings.size()) {
            moved = tryMoveToNewFrame(page, needsTaggableFrame || needsTagStorage(page));
        }
        // Remap maps the new frame if the page has moved, and otherwise the old frame.
        unmapped.forEach(mapping -> twin.stepMustSucceed(new Migrate.Remap(mapping.mm(), mapping.va())));
        twin.stepMustSucceed(new Migrate.Finish(page));
        migratedPages += moved ? 1 : 0;
        return moved;
    }

    /** Copies an unmapped page to a new frame, and lets the copy replace the page. Returns whether both succeeded. */
    private boolean tryMoveToNewFrame(Pfn page, boolean needsTaggableFrame) {
        Pfn to = targets.target(needsTaggableFrame);
        Result copy = twin.step(new Migrate.Copy(page, to));
        if (!(copy instanceof Result.Ok)) {
            return false;
        }
        Result move = twin.step(new Migrate.Move(page, /* busy= */ false));
        if (move instanceof Result.Ok) {
            return true;
        }
        twin.stepMustSucceed(new Migrate.Undo(page));
        return false;
    }

    /** Whether the page has tags or reserved tag storage. */
    private boolean needsTagStorage(Pfn page) {
        Machine m = twin.machine();
        return m.pagesOf(page).stream()
                .anyMatch(frame -> m.page(frame).tagged() || m.page(frame).reserved());
    }

    private record Mapping(MmId mm, Va va) {}

    /** The PTEs of all processes that map a page of this folio. */
    private List<Mapping> mappingsOf(Pfn page) {
        List<Mapping> mappings = new ArrayList<>();
        List<Pfn> pages = twin.machine().pagesOf(page);
        twin.machine()
                .mms()
                .forEach((mm, space) -> space.ptes().forEach((va, pte) -> {
                    if (pte instanceof Pte.Present entry && pages.contains(entry.page())) {
                        mappings.add(new Mapping(mm, va));
                    }
                }));
        return mappings;
    }
}
