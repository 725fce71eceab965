# shellcheck shell=bash
# The image of the projects in .ci/testdata. It needs Debian's busybox-static, python3-redis and redis-tools.

# make_image TAG DIR makes an image with BusyBox, Python and Redis, and leaves its files in a directory.
make_image() {
	local root=$2/image
	mkdir -p "$root"/{bin,data,usr/bin}
	cp /bin/busybox "$root/bin/"
	"$root/bin/busybox" --install "$root/bin"
	ln -s redis-check-rdb "$root/usr/bin/redis-server" # the program acts by its name
	{
		find -L /usr/bin/{python3,redis-check-rdb,redis-cli} /usr/lib/python3.*/ -type f -not -path '*/config-3*' -not -path '*/test/*'
		/usr/bin/python3 -c 'import sys, redis; print(*(getattr(m, "__file__", None) or sys.executable for m in sys.modules.values()), sep="\n")'
	} >"$2/files"
	grep -E '/bin/|\.so$' "$2/files" | xargs ldd | grep -oP '/\S+(?= \(0x)' >"$2/libraries"
	echo /etc/ld.so.cache >>"$2/libraries" # it finds those outside the loader's default directories
	sort -u "$2/files" "$2/libraries" | xargs cp --parents --dereference --preserve=timestamps -t "$root"
	tar -C "$root" -c . | docker import -c 'ENV PATH=/usr/bin:/bin' - "$1" >/dev/null
}
