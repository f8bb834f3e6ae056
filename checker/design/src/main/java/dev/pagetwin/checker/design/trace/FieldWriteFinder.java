package dev.pagetwin.checker.design.trace;

import dev.pagetwin.checker.model.code.FieldChange;
import dev.pagetwin.checker.model.code.TracedCall;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.FieldInsnNode;
import org.objectweb.asm.tree.LineNumberNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.objectweb.asm.tree.MethodNode;
import org.objectweb.asm.tree.VarInsnNode;

/**
 * Finds the source line at which a hook (a method of the design under test) has changed one of the design's fields, for
 * the report of a failure.
 *
 * <p>The {@link HookRecorder} sees only the values before and after a hook. So this class searches the bytecode of the
 * hook, and of the user's methods that it calls, for lines that may write the field. The search is a heuristic, and
 * gives an answer only if exactly one line fits.
 */
public final class FieldWriteFinder {
    /** The names of library methods that add to or update a collection, an array or a counter. */
    private static final Pattern ADDING_METHODS =
            Pattern.compile("(put|add|push|offer|compute|merge|set|fill|arraycopy|increment|decrement).*");

    private static final Pattern REMOVING_METHODS = Pattern.compile("(remove|clear|poll|pop|retain).*");

    /**
     * A line that may write the field.
     *
     * @param place the file and line
     * @param removes whether the line removes from a collection
     */
    private record Write(String place, boolean removes) {}

    /** What the instructions of one source line have done so far. */
    private static final class ScannedLine {
        /** The file and line. */
        final String place;

        /** The types of the arrays and library objects that the line has loaded from the changed field. */
        final Set<Type> loadedContainerTypes = new HashSet<>();

        boolean hasLoadedField;

        ScannedLine(String place) {
            this.place = place;
        }
    }

    /** Matches an index or key in a field's path, such as {@code [3]}, or a set's member in braces. */
    private static final String SUBSCRIPT = "[\\[{].*?[]}]";

    private final Class<?> design;

    /** The field names in the path of the change: {@code saved} and {@code tags} for {@code saved[3].tags}. */
    private final Set<String> fieldNames;

    private final Set<String> scannedMethods = new HashSet<>();
    private final Set<Write> writes = new LinkedHashSet<>();

    /** Whether the field is copied to a variable or passed to a helper, through which any line may write it. */
    private boolean hasAlias;

    private FieldWriteFinder(Class<?> design, Set<String> fieldNames) {
        this.design = design;
        this.fieldNames = fieldNames;
    }

    /**
     * Reads the bytecode of a hook, and of the user's methods that it calls.
     *
     * @param change as in {@link TracedCall#changes}
     * @return the file and line, or null unless exactly one line can have made the change
     */
    public static @Nullable String lineOf(Class<?> design, String hook, FieldChange change) {
        String[] fieldNames = change.field().replaceAll(SUBSCRIPT, "").split("\\.");
        FieldWriteFinder search = new FieldWriteFinder(design, Set.copyOf(List.of(fieldNames)));
        search.scanMethodsNamed(design, hook);
        return search.hasAlias ? null : search.onlyLineThatFits(change.isRemoval());
    }

    /** The place of the only write that fits the kind of change; null if there are several, or none. */
    private @Nullable String onlyLineThatFits(boolean isRemoval) {
        if (isRemoval && writes.size() == 1) {
            // Even a line that stores can remove a value, since it may store null.
            return writes.iterator().next().place();
        }
        List<Write> fitting =
                writes.stream().filter(write -> write.removes() == isRemoval).toList();
        return fitting.size() == 1 ? fitting.get(0).place() : null;
    }

    /** Scans the methods of this name in a class and its superclasses, as far as they are the user's. */
    private void scanMethodsNamed(Class<?> start, String name) {
        for (Class<?> type = start;
                type != null && CallSourceLocation.isUserClass(type, design);
                type = type.getSuperclass()) {
            if (scannedMethods.add(type.getName() + "." + name)) {
                ClassNode code = CallSourceLocation.readBytecode(type);
                for (MethodNode method : code.methods) {
                    if (method.name.equals(name) || method.name.startsWith("lambda$" + name + "$")) {
                        scanMethod(type, code, method);
                    }
                }
            }
        }
    }

    /**
     * Finds the lines of a method that may write the field. A line counts if it stores to the field, or if it loads the
     * field and then stores to an array or changes a collection.
     */
    private void scanMethod(Class<?> type, ClassNode code, MethodNode method) {
        ScannedLine line = new ScannedLine(/* place= */ "");
        for (AbstractInsnNode instruction : method.instructions) {
            if (instruction instanceof LineNumberNode number) {
                line = new ScannedLine(CallSourceLocation.formatLine(type, code.sourceFile, number.line));
            } else if (instruction instanceof FieldInsnNode field && fieldNames.contains(field.name)) {
                scanFieldAccess(field, line);
            } else if (line.hasLoadedField && isArrayStore(instruction.getOpcode())) {
                writes.add(new Write(line.place, /* removes= */ false));
            } else if (instruction instanceof MethodInsnNode call) {
                scanCall(call, line);
            }
        }
    }

    private void scanFieldAccess(FieldInsnNode field, ScannedLine line) {
        line.hasLoadedField = true;
        if (field.getOpcode() == Opcodes.PUTFIELD) {
            writes.add(new Write(line.place, /* removes= */ false));
        } else if (isContainer(field)) {
            line.loadedContainerTypes.add(Type.getType(field.desc));
            boolean isCopiedToVariable =
                    field.getNext() instanceof VarInsnNode store && store.getOpcode() == Opcodes.ASTORE;
            hasAlias |= isCopiedToVariable;
        }
    }

    /** Follows a call into the user's code, or notes a call that changes a library's collection. */
    private void scanCall(MethodInsnNode call, ScannedLine line) {
        // A constructor does not count, since its object is not yet a part of the design.
        if (call.name.equals("<init>")) {
            return;
        }
        Class<?> userClass = findUserClass(call.owner);
        if (userClass != null) {
            boolean mayPassField =
                    Stream.of(Type.getArgumentTypes(call.desc)).anyMatch(line.loadedContainerTypes::contains);
            hasAlias |= mayPassField;
            // The design may override a method of its superclass, so such a search starts at the design.
            scanMethodsNamed(userClass.isAssignableFrom(design) ? design : userClass, call.name);
            return;
        }
        boolean removes = REMOVING_METHODS.matcher(call.name).matches();
        boolean adds = ADDING_METHODS.matcher(call.name).matches();
        if (line.hasLoadedField && (removes || adds)) {
            writes.add(new Write(line.place, removes));
        }
    }

    private static boolean isArrayStore(int opcode) {
        return opcode >= Opcodes.IASTORE && opcode <= Opcodes.SASTORE;
    }

    /**
     * Whether the field holds an array or a library's object, which can be changed through an alias without naming any
     * field. An object of one of the user's classes cannot be changed that way, since each write to it names one of its
     * fields.
     */
    private boolean isContainer(FieldInsnNode field) {
        Type type = Type.getType(field.desc);
        return type.getSort() == Type.ARRAY
                || (type.getSort() == Type.OBJECT && findUserClass(type.getInternalName()) == null);
    }

    /** The class with this internal name if it is the user's; else null. */
    private @Nullable Class<?> findUserClass(String internalName) {
        try {
            Class<?> type =
                    Class.forName(internalName.replace('/', '.'), /* initialize= */ false, design.getClassLoader());
            return CallSourceLocation.isUserClass(type, design) ? type : null;
        } catch (ClassNotFoundException | LinkageError e) {
            // A class that cannot be loaded has not run.
            return null;
        }
    }
}
