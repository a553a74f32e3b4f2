# shellcheck shell=sh source-path=SCRIPTDIR
# Reads and edits a host's own firewall. It is never reloaded, because that deletes rules of Docker's.
. ./common.sh

rules_file=/etc/iptables/rules.v4; [ -e $rules_file ] || rules_file=/etc/sysconfig/iptables
reject_all='^-A INPUT (-m comment --comment ("[^"]*"|[^ ]*) )?-j (REJECT|DROP)'

has_firewalld() { has firewall-cmd && systemctl is-active --quiet firewalld; }
ufw_rules() { LC_ALL=C ufw show added | sed -n 's/^ufw //p'; }
firewalld_rules() { "$@" --list-all-zones | awk '/^[^ \t]/ { zone = $1; next } NF > 1 { $1 = $1; print zone, $0 }'; }
joined() { echo "$1=$(tr '\n' ';')"; }
run() { must "$1 failed" "$@" </dev/null; }

# The section of the inspection that HostFirewall reads.
inspect_host_firewall() {
    # The rules of an iptables chain, and of the chains that it jumps to.
    chain_rules() (
        rules=$(iptables -w -S "$1" 2>/dev/null | sed -n 's/^-A [^ ]* //p')
        echo "$rules"
        for target in $(echo "$rules" | sed -n 's/.*-[jg] \([^ ]*\)$/\1/p' | sort -u); do chain_rules "$target"; done
    )
    is_closed() { grep -qE "$reject_all|^(-P |:)INPUT DROP"; }
    if grep -qsi '^ENABLED=yes' /etc/ufw/ufw.conf && has ufw; then
        grep -qs '^DEFAULT_INPUT_POLICY="*ACCEPT' /etc/default/ufw || { echo host-firewall=ufw; ufw_rules | joined live-rules; }
    elif has_firewalld; then
        zone=$(sed -n 's/^DefaultZone=//p' /etc/firewalld/firewalld.conf 2>/dev/null | grep . || echo public)
        rules=$(firewalld_rules firewall-cmd)
        zones=$(echo "$rules" | awk '$2 ~ /^(interfaces|sources):$/ && $1 !~ /^(docker|libvirt.*|drop|block)$/ { print $1 }' | sort -u)
        echo host-firewall=firewalld
        echo "rules-place=$zone"
        echo "$zones" | grep -vx trusted | joined zones
        echo "$rules" | grep -E "^($(echo $zone $zones | tr ' ' '|')) " | joined live-rules
        firewalld_rules firewall-cmd --permanent | grep ' rule ' | joined saved-rules
    elif iptables -w -S INPUT 2>/dev/null | is_closed; then
        if cat $rules_file 2>/dev/null | is_closed; then echo host-firewall=iptables; else echo host-firewall=customiptables; fi
        chain_rules INPUT | joined live-rules
        sed -n 's/^-A INPUT //p' $rules_file 2>/dev/null | joined saved-rules
    elif chain=$(nft list chains 2>/dev/null | awk '$1 == "table" { table = $2 " " $3 } $1 == "chain" { chain = $2 }
            /hook input.*policy drop/ && table ~ /^(inet|ip) / { print table, chain; exit }' | grep .); then
        echo host-firewall=nftables
        echo "rules-place=$chain"
        nft -s list table ${chain% *} | joined live-rules
    fi
}

# $1 is HostFirewall.Name. Each line of standard input is "add RULE" or "remove RULE".
edit_host_firewall() {
    set -ef
    case $1 in ufw) edit_ufw ;; firewalld) edit_firewalld ;; iptables) edit_iptables ;; esac
}

# Removes the rules with Skep's marks, also from a firewall that is turned off by now.
clean_host_firewall() (
    set -ef
    removals() { grep -F -- "$1" | sort -u | sed 's/^/remove /'; }
    firewalld_mark=' rule priority="2377" '
    ! has ufw || ufw_rules | removals " comment 'skep'" | edit_ufw
    if has_firewalld; then
        { firewalld_rules firewall-cmd; firewalld_rules firewall-cmd --permanent; } | removals "$firewalld_mark" | edit_firewalld
    elif has firewall-offline-cmd; then
        firewalld_rules firewall-offline-cmd | removals "$firewalld_mark" | edit_firewalld
    fi
    { iptables -w -S INPUT || true; cat $rules_file; } 2>/dev/null | sed -n 's/^-A INPUT //p' |
        removals ' -m comment --comment skep -j ACCEPT' | edit_iptables
)

edit_ufw() {
    tr -d "'" | while read -r action rule; do
        if [ "$action" = add ]; then run ufw $rule; else run ufw delete $rule; fi
    done
}

# One call for each action and zone, because firewall-cmd starts slowly.
edit_firewalld() {
    lines=$(cat)
    for group in $(echo "$lines" | awk 'NF { print $1 ":" $2 }' | sort -u); do
        set -- "--zone=${group#*:}"
        while read -r action zone rule; do
            [ "$action:$zone" != "$group" ] || set -- "$@" "--$action-rich-rule=$rule"
        done <<END
$lines
END
        if has_firewalld; then run firewall-cmd --permanent "$@"; run firewall-cmd "$@"; else run firewall-offline-cmd "$@"; fi
    done
}

# New rules go just before the one that rejects everything else. Saving all live rules would save Docker's too.
edit_iptables() {
    while read -r action rule; do
        if [ "$action" = remove ]; then
            while iptables -w -D INPUT $rule 2>/dev/null; do :; done
        elif ! iptables -w -C INPUT $rule 2>/dev/null; then
            place=$(iptables -w -S INPUT | awk -v last="$reject_all" '$0 ~ last { exit } { n++ } END { print n }')
            run iptables -w -I INPUT "$place" $rule
        fi
        [ -e $rules_file ] || continue
        file=$(readlink -f $rules_file)
        cp -a "$file" "$file.skep"
        awk -v action="$action" -v line="-A INPUT $rule" -v last="$reject_all|^COMMIT" '
            /^[*]/ { is_due = $1 == "*filter" && action == "add" }
            is_due && $0 ~ last { print line; is_due = 0 }
            $0 != line' "$file" >"$file.skep"
        sync "$file.skep"
        mv "$file.skep" "$file"
    done
}
