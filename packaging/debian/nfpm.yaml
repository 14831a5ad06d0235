# What make package puts into the Debian package. See https://nfpm.goreleaser.com/configuration/
name: lockstepd
arch: ${ARCH}
platform: linux
version: ${VERSION}
version_schema: none
section: net
priority: optional
maintainer: ${MAINTAINER}
description: |
  Kafka-compatible broker
  A broker and controller that stock Kafka clients and tools use, with
  TLS, SASL, ACLs, metrics and health over HTTP. One static binary.
license: Apache-2.0
depends:
  - passwd
recommends:
  - systemd
contents:
  - src: ${OUT}/lockstepd
    dst: /usr/bin/lockstepd
    expand: true
    file_info: {mode: 0755}
  - src: packaging/debian/lockstepd.service
    dst: /usr/lib/systemd/system/lockstepd.service
    file_info: {mode: 0644}
  - src: packaging/debian/lockstepd-standby.service
    dst: /usr/lib/systemd/system/lockstepd-standby.service
    file_info: {mode: 0644}
  - src: packaging/debian/lockstepd-standby.default
    dst: /etc/default/lockstepd-standby
    type: config|noreplace
    file_info: {mode: 0644}
  - src: packaging/debian/server.properties
    dst: /etc/lockstep/server.properties
    type: config|noreplace
    file_info: {mode: 0640}
  - src: ${OUT}/doc/*
    dst: /usr/share/doc/lockstepd/
    expand: true
    file_info: {mode: 0644}
  - src: LICENSE
    dst: /usr/share/doc/lockstepd/copyright
    file_info: {mode: 0644}
scripts:
  postinstall: packaging/debian/postinst
  preremove: packaging/debian/prerm
  postremove: packaging/debian/postrm
