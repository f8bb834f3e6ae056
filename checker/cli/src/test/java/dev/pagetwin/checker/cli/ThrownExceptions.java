package dev.pagetwin.checker.cli;

import com.sun.source.tree.CatchTree;
import com.sun.source.tree.ClassTree;
import com.sun.source.tree.LambdaExpressionTree;
import com.sun.source.tree.MethodInvocationTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.NewClassTree;
import com.sun.source.tree.ThrowTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.TryTree;
import com.sun.source.util.TreePath;
import com.sun.source.util.TreePathScanner;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import javax.lang.model.element.Modifier;

/**
 * The exceptions that a method throws: by its throws clause, a throw statement, {@code orElseThrow}, or a helper. A helper is a
 * method of the same file that is not public, or a validator such as {@code requirePositive}. Only syntax is read, since
 * attributing all modules would take as long as compiling them.
 */
final class ThrownExceptions extends TreePathScanner<Void, Set<String>> {
    /** Stands for an exception whose type the syntax does not show, as in {@code throw cause}. */
    static final String UNKNOWN = "an exception";

    private static final Pattern VALIDATOR = Pattern.compile("(require|check|validate)([A-Z].*)?");

    /** In a helper, these mark a bug of ours, which no caller can avoid or handle. */
    private static final Set<String> ASSERTIONS =
            Set.of("AssertionError", "IllegalStateException", "RepError", UNKNOWN);

    private final Map<String, List<TreePath>> methodsByName;
    private final Set<Tree> callers;

    private ThrownExceptions(Map<String, List<TreePath>> methodsByName, Set<Tree> callers) {
        this.methodsByName = methodsByName;
        this.callers = callers;
    }

    /** The simple names of the method's exceptions. */
    static Set<String> of(TreePath method, Map<String, List<TreePath>> methodsByName) {
        Set<String> thrown = new ThrownExceptions(methodsByName, new HashSet<>()).inBody(method);
        ((MethodTree) method.getLeaf()).getThrows().forEach(type -> thrown.add(simpleName(type)));
        return thrown;
    }

    static String simpleName(Object name) {
        String text = name.toString();
        return text.substring(text.lastIndexOf('.') + 1);
    }

    private Set<String> inBody(TreePath method) {
        Set<String> thrown = new TreeSet<>();
        if (callers.add(method.getLeaf())) {
            scan(method, thrown);
            callers.remove(method.getLeaf());
        }
        return thrown;
    }

    @Override
    public Void visitClass(ClassTree localClass, Set<String> thrown) {
        return null;
    }

    /** Any other lambda than that of {@code forEach} may run later, or under another method's catch. */
    @Override
    public Void visitLambdaExpression(LambdaExpressionTree lambda, Set<String> thrown) {
        boolean runsNow = getCurrentPath().getParentPath().getLeaf() instanceof MethodInvocationTree call
                && simpleName(call.getMethodSelect()).equals("forEach");
        return runsNow ? super.visitLambdaExpression(lambda, thrown) : null;
    }

    @Override
    public Void visitThrow(ThrowTree statement, Set<String> thrown) {
        thrown.add(typeOf(statement.getExpression()));
        return null;
    }

    @Override
    public Void visitTry(TryTree statement, Set<String> thrown) {
        Set<String> uncaught = new TreeSet<>();
        scan(statement.getResources(), uncaught);
        scan(statement.getBlock(), uncaught);
        for (CatchTree handler : statement.getCatches()) {
            boolean rethrows = handler.getBlock()
                    .toString()
                    .contains("throw " + handler.getParameter().getName() + ";");
            if (!rethrows) {
                for (String type : handler.getParameter().getType().toString().split(" \\| ")) {
                    boolean catchesAll = type.matches("Throwable|Exception|RuntimeException");
                    uncaught.removeIf(name -> catchesAll || name.equals(simpleName(type)));
                }
            }
            scan(handler, thrown);
        }
        thrown.addAll(uncaught);
        return scan(statement.getFinallyBlock(), thrown);
    }

    @Override
    public Void visitMethodInvocation(MethodInvocationTree call, Set<String> thrown) {
        String name = simpleName(call.getMethodSelect());
        if (name.equals("orElseThrow") && !call.getArguments().isEmpty()) {
            thrown.add(typeOf(call.getArguments().get(0)));
        }
        if (call.getMethodSelect().toString().startsWith("Objects.check")) {
            thrown.add("IndexOutOfBoundsException");
        }
        for (TreePath callee : callees(call)) {

            boolean validates = VALIDATOR.matcher(name).matches();
            boolean isPublic =
                    ((MethodTree) callee.getLeaf()).getModifiers().getFlags().contains(Modifier.PUBLIC);
            if (validates || isInThisFile(callee) && !isPublic) {
                Set<String> fromHelper = new ThrownExceptions(methodsByName, callers).inBody(callee);
                if (!validates) {
                    fromHelper.removeAll(ASSERTIONS);
                }
                thrown.addAll(fromHelper);
            }
        }
        return super.visitMethodInvocation(call, thrown);
    }

    private String typeOf(Tree exception) {
        if (exception instanceof LambdaExpressionTree supplier) {
            return typeOf(supplier.getBody());
        }
        if (exception instanceof NewClassTree creation) {
            return simpleName(creation.getIdentifier());
        }
        if (exception instanceof MethodInvocationTree factory
                && !callees(factory).isEmpty()) {
            return simpleName(((MethodTree) callees(factory).get(0).getLeaf()).getReturnType());
        }
        return UNKNOWN;
    }

    /** The methods that {@code name(...)} or {@code Class.name(...)} may mean. */
    private List<TreePath> callees(MethodInvocationTree call) {
        String target = call.getMethodSelect().toString();
        List<TreePath> callees = new ArrayList<>();
        for (TreePath candidate : methodsByName.getOrDefault(simpleName(target), List.of())) {
            MethodTree method = (MethodTree) candidate.getLeaf();
            ClassTree owner = (ClassTree) candidate.getParentPath().getLeaf();
            boolean named = target.contains(".")
                    ? target.equals(owner.getSimpleName() + "." + method.getName())
                    : isInThisFile(candidate);
            if (named
                    && (method.getParameters().size() == call.getArguments().size()
                            || method.getParameters().toString().contains("..."))) {
                callees.add(candidate);
            }
        }
        return callees;
    }

    private boolean isInThisFile(TreePath method) {
        return method.getCompilationUnit() == getCurrentPath().getCompilationUnit();
    }
}
