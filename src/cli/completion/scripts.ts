// The completion scripts. Each follows the words before the cursor from place to place, and offers what may follow at the last one.
// They do not start vedette, so they answer at once.
import type { Choice, Offer, Place } from './places.ts';

const quoted = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`;
const quotedForFish = (text: string): string => `'${text.replace(/['\\]/g, '\\$&')}'`;
const offerText = (offer: Offer): string => (typeof offer === 'string' ? offer : offer.join(' '));

/** A function for bash and zsh that sets the variables of a place, or fails. `values` is `|--flag=OFFER|…`. */
function enterFunction(places: readonly Place[], item: (choice: Choice) => string): string {
  const list = (choices: readonly Choice[]) => `(${choices.map(item).join(' ')})`;
  const cases = places.map(({ path, words, paths, flags }) => {
    const start = `    ${quoted(path)}) choices=${list(words)}; paths=${paths}`;
    if (flags === null) return `${start} ;;`;
    const values = flags.flatMap(({ name, value }) => (value === null ? [] : [`|--${name}=${offerText(value)}`]));
    const dashed = flags.map(({ name, help }) => ({ name: `--${name}`, help }));
    return `${start}\n      flags=${list(dashed)}\n      values=${quoted(`${values.join('')}|`)} ;;`;
  });
  return `_vedette_enter() {\n  case $1 in\n${cases.join('\n')}\n    *) return 1 ;;\n  esac\n  place=$1\n}`;
}

const bash = (places: readonly Place[]): string => `# Completion of vedette for bash.
${enterFunction(places, ({ name }) => name)}

_vedette() {
  local place paths values word offer flag= current=\${COMP_WORDS[COMP_CWORD]}
  local -a choices flags
  _vedette_enter vedette
  # bash splits --flag=value into three words.
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    if [[ $word == = ]]; then continue
    elif [[ $flag ]]; then flag=
    elif [[ $values == *"|$word="* ]]; then flag=$word
    else _vedette_enter "$place $word"
    fi
  done
  [[ $current == = ]] && current=
  if [[ $flag ]]; then
    offer=\${values#*"|$flag="}
    offer=\${offer%%|*}
  elif [[ $current == -* || -z \${choices[*]}$paths ]]; then offer=\${flags[*]}
  else offer=\${paths:-\${choices[*]}}
  fi
  COMPREPLY=()
  case $offer in
    FILE) compopt -o default ;;
    DIR) compopt -o dirnames ;;
    *) COMPREPLY=($(compgen -W "$offer" -- "$current")) ;;
  esac
}
complete -F _vedette vedette
`;

const zsh = (places: readonly Place[]): string => `#compdef vedette
${enterFunction(places, ({ name, help }) => (help === '' ? name : quoted(`${name}:${help}`)))}

_vedette() {
  local place paths values word offer flag
  local -a choices flags
  _vedette_enter vedette
  for word in "\${(@)words[2,CURRENT-1]}"; do
    if [[ -n $flag ]]; then flag=
    elif [[ $values == *"|$word="* ]]; then flag=$word
    else _vedette_enter "$place $word"
    fi
  done
  if [[ -z $flag && $PREFIX == --*=* ]]; then
    flag=\${PREFIX%%=*}
    [[ $values == *"|$flag="* ]] || return 1
    compset -P 1 '*='
  fi
  if [[ -n $flag ]]; then
    offer=\${\${values#*"|$flag="}%%'|'*}
    choices=(\${=offer})
  elif [[ $PREFIX == -* || -z $choices$paths ]]; then choices=("\${flags[@]}")
  else offer=$paths
  fi
  case $offer in
    FILE) _files ;;
    DIR) _files -/ ;;
    *) _describe vedette choices ;;
  esac
}

# The file is either in $fpath, or read with source.
if [[ $funcstack[1] == _vedette ]]; then _vedette "$@"; else compdef _vedette vedette; fi
`;

function fishOffer(offer: Offer): string {
  if (offer === 'FILE') return '-r -F';
  if (offer === 'DIR') return "-x -a '(__fish_complete_directories)'";
  return offer.length === 0 ? '-x' : `-x -a '${offerText(offer)}'`;
}

function fishLines({ path, words, paths, flags }: Place): string[] {
  const at = `complete -c vedette -n '__vedette_at "${path}"'`;
  const withFlags = `complete -c vedette -n '__vedette_at "${path}" flags'`;
  return [
    ...words.map(({ name, help }) => `${at} -a ${name}${help === '' ? '' : ` -d ${quotedForFish(help)}`}`),
    ...(paths === '' ? [] : [`${at} ${paths === 'FILE' ? '-F' : "-a '(__fish_complete_directories)'"}`]),
    ...(flags ?? []).map(
      ({ name, help, value }) =>
        `${withFlags} -l ${name}${value === null ? '' : ` ${fishOffer(value)}`} -d ${quotedForFish(help)}`,
    ),
  ];
}

function fish(places: readonly Place[]): string {
  const paths = (some: readonly Place[]) => some.map(({ path }) => quotedForFish(path)).join(' ');
  const valued = places.flatMap(({ path, flags }) =>
    (flags ?? []).flatMap(({ name, value }) => (value === null ? [] : [quotedForFish(`${path} --${name}`)])),
  );
  return `# Completion of vedette for fish.
set -g __vedette_places ${paths(places)}
set -g __vedette_commands ${paths(places.filter(({ flags }) => flags !== null))}
set -g __vedette_values ${valued.join(' ')}

# Succeeds if the cursor is at this place. With a second argument: if the flags of this place apply.
function __vedette_at
    set -l place vedette
    set -l owner vedette
    set -l flag ''
    for word in (commandline -opc)[2..]
        if test -n "$flag"
            set flag ''
        else if contains -- "$owner $word" $__vedette_values
            set flag $word
        else if contains -- "$place $word" $__vedette_places
            set place "$place $word"
            contains -- $place $__vedette_commands; and set owner $place
        end
    end
    set -q argv[2]; and set place $owner
    test "$place" = "$argv[1]"
end

complete -c vedette -e
complete -c vedette -f
${places.flatMap(fishLines).join('\n')}
`;
}

export const SCRIPTS: Readonly<Record<string, (places: readonly Place[]) => string>> = { bash, zsh, fish };
