package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.PageTableEnv;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.arch.TagStorageEnv;
import dev.pagetwin.impl.arch.TagStorageHooks;
import dev.pagetwin.impl.arch.contpte.HookedPageTables;
import dev.pagetwin.impl.arch.tagstorage.HookedTagStorage;
import dev.pagetwin.impl.arch.tagstorage.TagStorage;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Paths;
import java.util.function.Consumer;

/** Connects a design's contpte and tag storage hooks to a kernel. The kernel itself attaches tag hooks. */
public final class Wiring {
    private Wiring() {}

    /** The code paths for a design. While the kernel boots, {@code services} gets what is attached to the design. */
    public static Paths paths(DesignHooks design, Consumer<Object> services) {
        return paths(design, design.getClass(), services);
    }

    /** The code paths for hooks that may be a proxy for a design of this class. */
    public static Paths paths(DesignHooks design, Class<?> designClass, Consumer<Object> services) {
        Paths paths = Paths.REFERENCE;
        if (design instanceof PageTableHooks hooks) {
            paths = paths.with(PageTables.class, k -> {
                Unfolded unfolded = new Unfolded();
                HookedPageTables tables =
                        new HookedPageTables(k.geometry, k.frames, k.arch, k.geometry.cont() > 1 ? hooks : unfolded);
                // A design may ask for the CPU while it is attached.
                tables.setCpu(k.tuning.cpu());
                PageTableEnv env = tables.newEnv();
                services.accept(env);
                unfolded.attach(env);
                hooks.attach(env);
                return tables;
            });
        }
        if (design instanceof TagStorageHooks hooks) {
            paths = paths.with(TagStorage.class, k -> {
                HookedTagStorage storage =
                        new HookedTagStorage(k.geometry, k.tuning.claim(), k.frames, hooks, designClass);
                TagStorageEnv env = storage.newEnv();
                services.accept(env);
                hooks.attach(env);
                return storage;
            });
        }
        return paths;
    }

    /** The accessors of a machine without contpte, on which a design runs only for its other hooks. */
    @SuppressWarnings("nullness:initialization.field.uninitialized") // attach comes first
    private static final class Unfolded implements PageTableHooks {
        private PageTableEnv env;

        @Override
        public void attach(PageTableEnv services) {
            env = services;
        }

        @Override
        public long get(int mm, int va) {
            return env.read(mm, va);
        }

        @Override
        public void set(int mm, int va, long pte) {
            env.write(mm, va, pte);
        }

        @Override
        public long getAndClear(int mm, int va) {
            return env.exchange(mm, va, PteCodec.NONE);
        }
    }
}
