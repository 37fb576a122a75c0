before='version = 2'
if [ -s "$root$config" ]; then before=$(cat "$root$config"); fi
text=$before
version=$(toml get version)
case $version in
    '' | 1) fail "$config must have version 2 or newer; see containerd config default" ;;
    2) plugin='plugins io.containerd.grpc.v1.cri' key=sandbox_image ;;
    *) plugin='plugins io.containerd.cri.v1.images' key='pinned_images sandbox' ;;
esac
[ -z "$sandbox_image" ] || text=$(toml set "$plugin $key" "\"$sandbox_image\"")

config_path=$(toml get "$plugin registry config_path")
if [ -z "$config_path" ]; then
    if toml list | grep -qE '^plugins .* registry (mirrors |configs .* tls( |$))'; then
        fail "containerd cannot use config_path together with the mirrors or tls tables of $config; move them to $hosts"
    fi
    text=$(toml set "$plugin registry config_path" "$(toml_string "$hosts")")
fi

# The node's containerd must accept the file, and no imported file may override the sandbox image.
if [ "$text" != "$before" ] && [ -z "$root" ] && [ "$unit" = containerd.service ] && command -v containerd >/dev/null; then
    mkdir -p "${config%/*}"
    printf '%s\n' "$text" >"$config.peili"
    dump=$(containerd --config "$config.peili" config dump) || dump=''
    rm "$config.peili"
    case $dump in
        ?*"$sandbox_image"*) ;;
        *) fail "containerd rejects the edit of $config, or a file that it imports overrides it; nothing was changed" ;;
    esac
fi

add_entries

# containerd 2.1 and newer take a list for one path. The agent would create this link too, but only after it runs.
case $config_path in
    "$hosts":*) [ -L "$root$config_path" ] || [ -e "$root$config_path" ] ||
        { mkdir -p "$root${config_path%/*}" && ln -s "$hosts/./." "$root$config_path"; } ;;
esac

if [ "$text" != "$before" ]; then
    write "$config" "$text"
    if [ -z "$root" ] && systemctl is-active --quiet "$unit" 2>/dev/null; then
        systemctl restart "$unit"
    else
        echo "peili: restart containerd if it is running"
    fi
fi
