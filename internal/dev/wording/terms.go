package main

import "regexp"

// term is a word to avoid, with the words to use in its place.
type term struct {
	pattern *regexp.Regexp
	use     string
}

func avoid(pattern, use string) term {
	return term{regexp.MustCompile(`(?i)\b(?:` + pattern + `)\b`), use}
}

// replaced are the words that users' text never has.
var replaced = []term{
	avoid(`logins?|log(s|ged|ging)? in (to|by|as|again)|(to|may|must|can|cannot|not) log in`,
		"authentication, authenticate"),
	avoid(`refus(e|es|ed|ing|als?)`, "reject, deny (ACL), does not start"),
	avoid(`rights`, "permissions, ACLs"),
	avoid(`(no|some|any|every)body|whoever`, "the actor: client, member, broker, operator"),
	avoid(`(go|goes|going|went) on`, "continue, resume"),
	avoid(`(gives?|gave|given|giving) up`, "revoke, archive, fail"),
	avoid(`anew`, "again"),
	avoid(`(stop(s|ped)?|close[sd]?|shuts? down) in order`, "cleanly"),
	avoid(`(stands?|stood|standing) still`, "hang, stall, be paused"),
	avoid(`(is|are|was|were) well`, "is healthy, has recovered"),
	avoid(`damaged`, "corrupt"),
	avoid(`for good`, "permanently, fatal"),
	avoid(`beside`, "compared with, in addition to, next to"),
	avoid(`folders?`, "directory"),
	avoid(`coordinators' topics`, "internal topics"),
	avoid(`obey(s|ed|ing)?`, "use, apply, model"),
	avoid(`strikes?|struck`, "inject (a fault), expire (a timeout)"),
	avoid(`troubles?`, "failure, fault, scenario"),
	avoid(`luck`, "random seed, randomness"),
	avoid(`judg(e|es|ed|ing)`, "check"),
	avoid(`tape`, "timeline, input log"),
	avoid(`bank of bugs|hunt(s|ed|ing)?`, "mutant suite, mutation test run"),
	avoid(`rare paths?`, "buggify site"),
	avoid(`processor time|core seconds`, "CPU time, CPU seconds"),
}

// doubtful are words with proper uses too, such as the answer to a lesson's question.
var doubtful = []term{
	avoid(`answer(s|ed|ing)?`, "response, respond, return"),
	avoid(`ask(s|ed|ing)?`, "request, send, query"),
	avoid(`tells?|told|says?|said`, "return, report, log, print, specify"),
	avoid(`log(s|ged|ging)? in`, "authenticate"),
	avoid(`gone`, "lost, deleted, down"),
	avoid(`behind`, "after, unless it means lagging"),
	avoid(`(writer|reader)s?`, "producer, consumer"),
	avoid(`play(s|ed|ing)?`, "run, replay"),
	avoid(`the page`, "the web UI"),
	avoid(`story|stories|bank`, "scripted test, mutant suite"),
}

// properUses are phrases and names that contain a word of the lists and are right.
var properUses = regexp.MustCompile(`(?i)` +
	`connections? (is |are |was )?refused|login ?(module|context|callback)s?|` +
	`\bwell[- ](formed|known|below|above)|` +
	`--[\w-]+|kind=[\w-]+|[\w.-]+=|\w+([./_]\w+)+`) // flags, fields, keys, paths
