"""Finds functions in the kernel's source. It relies on the kernel's coding style."""
import re

from cases import BadInput

NOT_CODE = r'''(?ms)/\*.*?\*/|//[^\n]*|"(\\.|[^"\\])*"|'(\\.|[^'\\])*'|^[ \t]*#(\\\n|[^\n])*'''
FUNCTION = r'(?m)^(?:\w*SYSCALL_DEFINE\d\((\w+),|(?:\w[^\n;(]*[ *])?(\w+)\()[^;{}]*\)\s*^\{'


def read(path):
    if not path.is_file():
        raise BadInput(f'{path}: found no file, expected a source file of Linux')
    return path.read_text('latin-1')


def find_function(text, name):
    """The match of the first definition in C or assembly, from the line with its name to its end."""
    match = re.search(rf'(?ms)^((\w[^\n]*)?(\b{name}\(|DEFINE\d\({name},)[^;{{]*\{{.*?^}}'
                      rf'|SYM_FUNC_START\({name}\).*?SYM_FUNC_END)', text)
    if not match:
        raise BadInput(f'found no function {name}, expected its definition')
    return match


def code_only(text):
    """Puts spaces for comments, literals and preprocessor lines, so that offsets stay the same."""
    return re.sub(NOT_CODE, lambda match: re.sub('.', ' ', match[0]), text)


def uncommented(text):
    """Removes block comments and the blanks before them, but keeps literals. Each line stays in its place."""
    return re.sub(r'(?s)("(?:\\.|[^"\\\n])*")|[ \t]*/\*.*?\*/', lambda m: m[1] or '\n' * m[0].count('\n'), text)


def function_names(text):
    return [syscall or function for syscall, function in re.findall(FUNCTION, code_only(text))]
