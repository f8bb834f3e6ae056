package dev.pagetwin.checker.design;

import dev.pagetwin.checker.model.design.DesignClasses;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.twin.Design;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** The service through which the module {@code model} has a class loaded as a {@link UserDesign}. */
public final class UserDesignClasses implements DesignClasses {
    /** @throws DesignException if there is no such class, or it is not a design */
    @Override
    public Design load(String name, List<Path> classpath) throws DesignException {
        return UserDesign.load(name, classpath);
    }

    @Override
    public byte[] pack(List<Path> classpath) {
        return ClassPathArchive.pack(classpath);
    }

    /** @throws IOException if the files cannot be written */
    @Override
    public List<Path> unpack(byte[] archive) throws IOException {
        return ClassPathArchive.unpack(archive);
    }
}
