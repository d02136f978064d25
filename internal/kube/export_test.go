package kube

var StripForSpeaker = stripForSpeaker
