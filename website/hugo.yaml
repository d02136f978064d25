# Hugo's settings: https://gohugo.io/configuration/. The theme is a Go module (go.mod); nothing is loaded from another host.
baseURL: https://herald-lb.github.io/herald/
title: Herald
locale: en
enableRobotsTXT: true
enableGitInfo: false
disableKinds: [taxonomy, term, RSS]

module:
  imports:
    - path: github.com/imfing/hextra

outputs:
  home: [html, llms]
  page: [html]
  section: [html]

markup:
  goldmark:
    renderer:
      unsafe: true
  highlight:
    noClasses: false
  tableOfContents:
    startLevel: 2
    endLevel: 3

menu:
  main:
    # On phones, this is the whole menu.
    - {name: Documentation, pageRef: /docs, weight: 1}
    - {name: Troubleshooting, pageRef: /docs/troubleshooting, weight: 2}
    - {name: Reference, pageRef: /docs/reference, weight: 3}
    - {name: Search, weight: 4, params: {type: search}}
    - {name: GitHub, weight: 5, url: "https://github.com/herald-lb/herald", params: {icon: github}}

params:
  description: A load balancer for Kubernetes on bare metal. It gives Services of type LoadBalancer an address, and brings traffic for it to the nodes, over layer 2 or BGP.
  navbar:
    displayTitle: true
    displayLogo: true
    logo: {path: images/herald.svg, dark: images/herald-dark.svg, width: 28, height: 28}
  footer:
    displayCopyright: false
    displayPoweredBy: false
  theme: {default: system, displayToggle: true}
  page: {width: normal}
  # assets/js/flexsearch.js uses MiniSearch.
  search:
    enable: true
    type: flexsearch
    flexsearch: {index: content, js: js/minisearch.min.js}
  highlight:
    copy: {enable: true, display: hover}
