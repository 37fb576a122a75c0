version=$(k0s version) || fail "install k0s first: the form of $config depends on its version"
minor=$(echo "$version" | cut -d. -f2)
case $minor in '' | *[!0-9]*) fail "cannot read the version of k0s: $version" ;; esac
if [ "$minor" -ge 36 ]; then
    text='version = 3' plugin='plugins."io.containerd.cri.v1.images"' table=.pinned_images key=sandbox
else
    text='version = 2' plugin='plugins."io.containerd.grpc.v1.cri"' table='' key=sandbox_image
fi
[ -z "$sandbox_image" ] || text="$text
[$plugin$table]
  $key = \"$sandbox_image\""

# Another drop-in, such as that of peili-agent configure, may set config_path already.
if ! grep -ls '^[[:space:]]*config_path' "$root${config%/*}"/*.toml | grep -qvxF "$root$config"; then
    text="$text
[$plugin.registry]
  config_path = $(toml_string "$hosts")"
fi

write "$config" "$text"
add_entries
