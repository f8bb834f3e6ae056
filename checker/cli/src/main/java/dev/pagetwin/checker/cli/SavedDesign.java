package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.DesignOptions;
import dev.pagetwin.checker.cli.serve.DesignVersions;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.guard.ThrowSites;
import dev.pagetwin.checker.model.twin.Design;
import java.net.URLConnection;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The user's design as its files were last saved, for the live page. */
final class SavedDesign implements DesignVersions {
    private final DesignSaves saves;
    private DesignOptions options;
    private int version;
    private @Nullable Design design;
    private @Nullable BadInput error;

    private SavedDesign(DesignOptions options, DesignSaves saves) {
        this.options = options;
        this.saves = saves;
    }

    /** Whether the options name a Java file, or a class with its class path. */
    static boolean hasFiles(DesignOptions options) {
        if (options.names().size() != 1 || Designs.named(options.names().getFirst()) != null) {
            return false;
        }
        try {
            return !options.watchedPaths().isEmpty();
        } catch (BadInput _) {
            // Loading the design names the problem, if it is one.
            return false;
        }
    }

    static SavedDesign watch(DesignOptions options) {
        // With the cache on, Java would keep reading the old contents of a jar that has been rebuilt.
        URLConnection.setDefaultUseCaches("jar", /* defaultVal= */ false);
        DesignSaves saves = new DesignSaves(options.watchedPaths());
        saves.beginRound();
        return new SavedDesign(options, saves);
    }

    @Override
    public synchronized int version() {
        if (saves.hasChanged()) {
            saves.awaitSave(Stop.NEVER);
            saves.beginRound();
            options.unload();
            options = options.unloadedCopy();
            ThrowSites.forgetAll();
            design = null;
            error = null;
            version++;
        }
        return version;
    }

    /** @throws BadInput until the next save, if the design does not compile or load */
    @Override
    public synchronized Design load() {
        if (error != null) {
            throw error;
        }
        Design loaded = design;
        // A design remembers what earlier runs could not judge. That must not enter the verdict of other steps.
        if (loaded == null || !loaded.scope().untestedParts().isEmpty()) {
            try {
                options.compileIfJavaFile(Progress.NONE, saves::watchSourceDirectory);
                loaded = options.loadOrReference();
            } catch (BadInput e) {
                error = e;
                throw e;
            }
            design = loaded;
        }
        return loaded;
    }
}
