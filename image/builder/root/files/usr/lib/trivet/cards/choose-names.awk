# Chooses the names of network cards. It only reads lines and prints lines:
#
#   saved NAME MAC PLACE KIND                 a card that has had this name
#   held NAME                                 a link that keeps its name
#   card NAME MAC PLACE KIND RANK ORDER       a card that needs a name; those that come first are preferred
#
# KIND is "fixed", "usb", or "router" for USB classes that phones and mobile sticks use too. RANK is below 2 for
# the drivers in `firstDrivers`. The result has the new "saved" lines, "rename OLD NEW", and "unsure" if a card that is
# still starting could change the result.

function give(card, name) {
	chosen[card] = name
	taken[name] = 1
	savedMac[name] = mac[card]
	savedPlace[name] = place[card]
	savedKind[name] = kind[card]
}

function fits(rule, card, name) {
	# The ports of some cards share their MAC address, and those of others share their place.
	if (rule == "both") return fits("mac", card, name) && fits("place", card, name)
	if (rule == "mac") return mac[card] == savedMac[name]
	if (rule == "place") return place[card] == savedPlace[name]
	if (rule == "first") return name == "eth0" && (kind[card] != "router" || savedKind[name] != "fixed" || links == 1)
	return kind[card] == savedKind[name]
}

# Gives saved names to the cards that fit by this rule. Returns their number.
function assign(rule,    number, name, card, count) {
	for (number = 0; number <= highest; number++) {
		name = "eth" number
		for (card = 1; card <= cards; card++) {
			if (!(name in savedMac) || (name in taken) || (card in chosen) || !fits(rule, card, name)) continue
			give(card, name)
			count++
		}
	}
	return count
}

$1 == "saved" && NF == 5 && $2 ~ /^eth[0-9][0-9]?[0-9]?$/ {
	savedMac[$2] = $3
	savedPlace[$2] = $4
	savedKind[$2] = $5
	if (substr($2, 4) + 0 > highest) highest = substr($2, 4) + 0
}
$1 == "held" { taken[$2] = 1; links++ }
$1 == "card" {
	cards++
	links++
	current[cards] = $2; mac[cards] = $3; place[cards] = $4; kind[cards] = $5; rank[cards] = $6
	present[$4] = 1
}

END {
	assign("both")
	assign("mac")
	# In a machine of another model, equal places mean nothing, and eth0 must not stay without a card.
	isSameModel = ("eth0" in savedPlace) && (savedPlace["eth0"] in present)
	for (name in savedMac) if ((name in taken) && savedKind[name] == "fixed") isSameModel = 1
	if (isSameModel) assign("place")
	isUnsure = assign("first")
	isUnsure += assign("kind")
	for (card = 1; card <= cards; card++) {
		if (!(card in chosen)) {
			for (number = 0; (("eth" number) in savedMac) || (("eth" number) in taken); ) number++
			if (rank[card] >= 2 && cards == links) isUnsure = 1
			give(card, "eth" number)
		}
		if (chosen[card] != current[card]) print "rename", current[card], chosen[card]
	}
	for (name in savedMac) print "saved", name, savedMac[name], savedPlace[name], savedKind[name]
	if (isUnsure) print "unsure"
}
